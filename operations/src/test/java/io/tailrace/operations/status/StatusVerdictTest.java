package io.tailrace.operations.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.kafka.history.RowWatch;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterGroups;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.progress.BacklogFront;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.work.CommandCounts;
import io.tailrace.operations.work.LimitView;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.operations.work.Runs;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StatusVerdictTest {

    static final TailraceConfig CONFIG = DeadLetterFixture.config("shop", "127.0.0.1:1", "127.0.0.1", 1, "shop");
    private static final Instant NOW = Instant.EPOCH.plusSeconds(3_600);

    private static final String EXECUTORS = CONFIG.namespace().executorGroup(Topics.COMMANDS, "shop");
    private static final BacklogFront.Row ROW =
            new BacklogFront.Row(new UUID(0, 1), "crm.sync.v2", "shop", Optional.of("a"), 0);
    private static final LimitView.Limit LIMIT =
            new LimitView.Limit(Topics.COMMANDS, "partner", List.of("crm.sync"), "rate 5/s", true);

    private final Installation shop = new Installation();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "progress",
                "history",
                "eventKeys",
                "deadLetters",
                "slot",
                "tableKeys",
                "pauses",
                "commands",
                "schedules",
                "movedTables",
                "topicRisks",
                "verification"
            })
    void allIsWellOnlyIfEverythingWasRead(String read) {
        assertThat(titles()).containsExactly("All is well");

        shop.unread = read;
        assertThat(titles()).containsExactly("Reading the state…");

        shop.error = Optional.of("no answer");
        assertThat(verdict().headline().kind().level()).isEqualTo(Concern.Level.UNKNOWN);
        assertThat(verdict().headline().toString()).contains("no answer");
    }

    @Test
    void namesTheRowOfAStuckRouterThatHasLeftItsGroup() {
        shop.members = 0;
        shop.channels = List.of();
        var stuck = new StallRule.PartWait("router", RowWatch.STUCK + ": eventId=7", NOW);

        StatusVerdict verdict = StatusVerdict.ofStalls(CONFIG, shop, List.of(stuck), NOW);

        assertThat(verdict.headline().title().text()).isEqualTo("The router is stuck on one row");
        assertThat(verdict.headline().remedy()).contains("eventId=7");
        assertThat(verdict.keepingUp()).isEqualTo("No");
    }

    @Test
    void saysThatAScanWasCutShort() {
        shop.isScanComplete = false;

        assertThat(titles()).containsExactly("No problem was found, but not everything was checked");
    }

    @Test
    void namesTheTopicAndTheKey() {
        shop.keys = List.of(
                key("account-7", RowState.STOPPED, ""),
                key("a", RowState.UNDELIVERABLE, "orders"),
                key("b", RowState.UNDELIVERABLE, "orders"),
                key("c", RowState.RETRYING, ""),
                key("d", RowState.DUE, ""));

        assertThat(titles())
                .containsExactly(
                        "6 events wait for the topic orders",
                        "Key account-7 is stopped",
                        "Key c is blocked by retries");
        assertThat(verdict().headline().command()).contains("--create --topic orders ");
        assertThat(verdict().others().get(0).command()).isEqualTo("tailrace dlq replay --channel=events id");
    }

    @Test
    void eachRemedyNamesOnlyTheLettersThatItFits() {
        shop.keys = List.of(
                stopped("billing", "a", "shared", "name-invalid"),
                stopped("billing", "b", "other", "version-mismatch"),
                stopped("billing", "c", "shared", "rejected"),
                stopped("archive", "c", "shared", "rejected"),
                stopped("archive", "d", "alone", "rejected"),
                stopped("events", "wide", "first", "lane-overflow"));

        assertThat(verdict().concerns().map(each -> each.title().text() + ": " + each.command()))
                .containsExactlyInAnyOrder(
                        "2 keys are stopped: tailrace dlq discard --channel=billing --reason=name-invalid shared",
                        "2 keys are stopped: tailrace dlq replay --channel=archive,billing shared",
                        "Key wide is stopped: tailrace dlq replay --channel=events --reason=lane-overflow --key=wide");
    }

    @Test
    void discardIsOfferedOnlyWhereAReplayIsRefusedAndAfterTheCorrectedRow() {
        shop.keys =
                List.of(stopped("commands", "a", "one", "malformed"), stopped("commands", "b", "two", "name-invalid"));
        assertThat(verdict().headline().command()).isEqualTo("tailrace dlq replay --channel=commands one two");

        shop.keys = List.of(stopped("events", "a", "one", "malformed"));
        assertThat(verdict().headline().remedy()).contains("Insert a corrected row, then discard");
    }

    @Test
    void replayOfAnOverflowStaysInItsSourceAndAdmitsTheSkippedLetters() {
        shop.keys = List.of(stopped("events", "wide", "first", "lane-overflow"));
        var other = DeadLetterFixture.config("shop", "127.0.0.1:1", "127.0.0.1", 1, "other")
                .source();

        Concern concern = RowConcerns.ofKeys(
                        new WaitingKey.Listing(shop.keys, List.of()), CONFIG.of(List.of(other, CONFIG.source())), NOW)
                .getFirst();

        assertThat(concern.command()).endsWith("--key=wide --source=shop");
        assertThat(concern.remedy()).contains("also any that were skipped");
    }

    @Test
    void idOfAnInvalidRowCannotWidenItsDiscard() {
        shop.keys = List.of(stopped("events", "a", "--since=1d", "malformed"));

        assertThat(verdict().headline().command()).endsWith(" -- --since=1d");
    }

    private static WaitingKey stopped(String channel, String key, String id, String reason) {
        var progress = new RowProgress(RowState.STOPPED, reason, Optional.empty(), 1, "");
        var head = new WaitingKey.Head(id, "sales.placed", Optional.empty(), Instant.EPOCH, progress, "");
        return new WaitingKey(channel, CONFIG.ceSource(), Optional.of(key), head, 2, false);
    }

    @Test
    void ranksByAffectedRowsWithinALevelAndAfterTheCauses() {
        shop.keys = List.of(
                key("a", RowState.STOPPED, ""), key("b", RowState.STOPPED, ""), key("c", RowState.RETRYING, ""));
        shop.pauses = List.of(
                pause("few", PauseKind.BROKEN, 1),
                pause("many", PauseKind.BROKEN, 206),
                pause("most", PauseKind.PAUSED, 9_000),
                pause("orphan", PauseKind.MISSING, 5));

        assertThat(titles())
                .containsExactly(
                        "many is paused by its circuit breaker, with 206 rows waiting",
                        "few is paused by its circuit breaker, with 1 row waiting",
                        "2 keys are stopped",
                        "orphan has no handler, with 5 rows waiting",
                        "most is paused, with 9,000 rows waiting",
                        "Key c is blocked by retries");

        shop.members = 0;
        assertThat(verdict().headline().kind()).isEqualTo(Concern.Kind.PART_DOWN);
    }

    @Test
    void oldDeadLettersRankBelowWhatFailsNow() {
        shop.keys = List.of(key("c", RowState.RETRYING, ""));
        shop.deadLetters = Map.of(Topics.COMMANDS, deadLetters(50_000, 2, true));
        assertThat(titles()).containsExactly("Key c is blocked by retries", "50,000 dead letters in commands");

        shop.deadLetters = Map.of(Topics.COMMANDS, deadLetters(50_000, 400, true));
        assertThat(titles()).containsExactly("50,000 dead letters in commands", "Key c is blocked by retries");
    }

    @Test
    void deadLettersThatWereReadInPartAreALowerBoundAndNeverAllIsWell() {
        shop.deadLetters = Map.of(Topics.COMMANDS, deadLetters(10_000, 0, false));
        assertThat(titles()).containsExactly("At least 10,000 dead letters in commands");
        assertThat(verdict().headline().details().get(0).text()).startsWith("At least 10,000 × ");

        shop.deadLetters = Map.of(Topics.COMMANDS, new DeadLetterSummary(List.of(), 0, false));
        assertThat(titles()).containsExactly("No problem was found, but not everything was checked");
    }

    private static DeadLetterSummary deadLetters(int count, int recent, boolean isComplete) {
        var letter = new DeadLetter(Topics.COMMANDS, "id", Headers.builder().build(), Bytes.utf8(""), 0, 0, 0, "id", 0);
        return new DeadLetterSummary(
                List.of(new DeadLetterGroups.Group(letter, count, NOW, NOW, List.of())), recent, isComplete);
    }

    private static PauseAdmin.Pause pause(String name, PauseKind kind, int rows) {
        return new PauseAdmin.Pause(name, kind, "", Optional.empty(), Optional.empty(), rows);
    }

    @Test
    void namesAnInvalidScheduleWithItsCause() {
        shop.schedules = List.of(new ScheduleInfo(
                "digest",
                "mail.digest",
                "@daily",
                Optional.empty(),
                ScheduleInfo.State.INVALID,
                "sql",
                Optional.of("unknown zone"),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Duration.ZERO,
                0));

        assertThat(titles()).containsExactly("Schedule digest does not run");
        assertThat(verdict().headline().remedy()).contains("unknown zone");
        assertThat(verdict().stalls()).containsExactly(verdict().headline());
    }

    @Test
    void namesAScheduleThatAWrongClockTookIntoTheFuture() {
        shop.schedules = List.of(new ScheduleInfo(
                "digest",
                "mail.digest",
                "@daily",
                Optional.empty(),
                ScheduleInfo.State.ACTIVE,
                "sql",
                Optional.empty(),
                Optional.empty(),
                Optional.of(Instant.parse("2999-01-01T00:00:00Z")),
                Optional.empty(),
                Optional.empty(),
                Duration.ZERO,
                0));

        assertThat(verdict().headline().remedy()).contains("clock was set back", "waits until 2999-01-01T00:00:00Z");
    }

    @Test
    void namesTheTenantOfAnOpenBreaker() {
        shop.pauses = List.of(new PauseAdmin.Pause(
                "crm.sync@north", PauseKind.BROKEN, "", Optional.empty(), Optional.of("crm is unavailable"), 20));

        assertThat(titles())
                .containsExactly(
                        "crm.sync is paused by its circuit breaker for the tenant north, with 20 rows waiting");
        assertThat(verdict().headline().details()).map(Concern.Line::text).containsExactly("crm is unavailable");
    }

    @Test
    void suggestsNoCommandWithAnInvalidTopic() {
        shop.keys = List.of(key("a", RowState.UNDELIVERABLE, "two words"));

        assertThat(verdict().headline().command()).isEmpty();
    }

    @Test
    void putsTheCauseBeforeItsSymptoms() {
        shop.age = Duration.ofSeconds(330);
        assertThat(titles())
                .containsExactly("Engine is 5 min behind", "Router is 5 min behind", "Executor is 5 min behind");

        shop.walStatus = "unreserved";
        assertThat(verdict().headline().remedy())
                .contains("max_slot_wal_keep_size")
                .doesNotContain("retains");

        shop.members = 0;
        assertThat(titles()).startsWith("Router is not running");

        shop.isSlotActive = false;
        assertThat(titles()).startsWith("Engine is not running");

        shop.walStatus = "lost";
        assertThat(verdict().headline().remedy()).contains("engine recover");

        shop.unread = "progress";
        shop.error = Optional.of("no answer");
        assertThat(titles()).startsWith("Kafka could not be read");
    }

    @Test
    void executorIsNotKnownToRunWithoutItsDatabase() {
        shop.unread = "slot";

        assertThat(verdict().flow().stages())
                .extracting(stage -> stage.state().text())
                .containsExactly("unknown", "running", "unknown");
        assertThat(verdict().keepingUp()).isEqualTo("Not known");
    }

    @Test
    void saysWhatShareUpkeepHasVerified() {
        shop.verifiedPercent = 16;

        assertThat(verdict().headline().details()).anyMatch(line -> line.text().contains("covered 16 %"));
    }

    @Test
    void aBacklogIsAStallOnlyIfItStands() {
        shop.age = Duration.ofSeconds(330);
        assertThat(stalls()).isEmpty();

        shop.standing = List.of("shop", "shop.router", EXECUTORS);
        assertThat(stalls())
                .containsExactly("Engine makes no progress", "Router makes no progress", "Executor makes no progress");
    }

    @Test
    void rowsThatAHandlerOrALimitHoldsAreNoStall() {
        lateRows(1);
        shop.standing = List.of(EXECUTORS);
        assertThat(stalls()).containsExactly("Executor makes no progress");

        shop.holds = new BacklogBlockers(
                List.of(new BacklogBlockers.Held(Topics.COMMANDS, ROW, Optional.empty())), List.of(), List.of());
        assertThat(stalls()).isEmpty();

        shop.holds = new BacklogBlockers(List.of(), List.of(), List.of(LIMIT));
        assertThat(stalls()).isEmpty();
        assertThat(remedies()).contains("the limit partner: rate 5/s").doesNotContain("workers");
    }

    @Test
    void aLockedRowIsAStallAlthoughOthersMove() {
        lateRows(100);
        shop.holds = new BacklogBlockers(
                List.of(new BacklogBlockers.Held(Topics.COMMANDS, ROW, Optional.of("pid 7"))), List.of(), List.of());

        assertThat(stalls()).containsExactly("Executor waits for a locked row");
        assertThat(remedies()).contains("pid 7", ROW.id().toString()).doesNotContain("workers");
    }

    @Test
    void advisesWorkersOnlyIfMoreKeysWaitThanThereAreWorkers() {
        shop.holds = new BacklogBlockers(
                List.of(new BacklogBlockers.Held(Topics.COMMANDS, ROW, Optional.empty())), List.of(), List.of());
        lateRows(100);
        assertThat(remedies()).contains("add workers");

        lateRows(1);
        assertThat(remedies()).contains("one at a time").doesNotContain("workers");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void advisesWorkersForAWebhookOnlyIfAllAreBusy(boolean areAllBusy) {
        WebhookConfig webhook = new WebhookConfig(
                "executor.webhooks.crm.*",
                Secret.of("http://shop.invalid"),
                Duration.ofSeconds(10),
                Duration.ofSeconds(5),
                Duration.ofSeconds(10),
                false,
                Map.of(),
                Optional.empty(),
                false,
                WebhookConfig.ServerErrors.FAIL);
        TailraceConfig config = CONFIG.with(CONFIG.executor().with(Duration.ofMinutes(5), Map.of("crm.*", webhook)));
        List<BacklogBlockers.Held> running = IntStream.range(
                        0, areAllBusy ? config.executor().workers() : 2)
                .mapToObj(n -> new BacklogFront.Row(new UUID(1, n), ROW.name(), "shop", Optional.empty(), 0))
                .map(row -> new BacklogBlockers.Held(Topics.COMMANDS, row, Optional.empty()))
                .toList();
        shop.holds = new BacklogBlockers(running, List.of(), List.of());
        lateRows(100);

        String remedies = StatusVerdict.of(config, shop, NOW)
                .concerns()
                .map(Concern::remedy)
                .toList()
                .toString();
        assertThat(remedies.contains("workers")).as(remedies).isEqualTo(areAllBusy);
        assertThat(remedies.contains("webhook's endpoint")).as(remedies).isEqualTo(!areAllBusy);
    }

    @Test
    void aLongJobAndTheFewRowsBehindItAreNoBacklog() {
        longJob(ROW.followedBy(2, 1_000), OptionalLong.empty());
        shop.backlog = 4;

        assertThat(executor().concern()).isEmpty();
        assertThat(executor().throughput().backlogText()).isEqualTo("No backlog. 1 row is still running.");

        shop.members = 0;
        assertThat(stalls()).contains("Executor is not running");
    }

    @Test
    void rowsBesideALongJobWaitForTheirOwnTime() {
        shop.backlog = 21;
        longJob(ROW, OptionalLong.of(325_000));
        assertThat(executor().throughput().backlogText()).startsWith("About 20 rows on the way.");

        longJob(ROW, OptionalLong.of(210_000));
        assertThat(titles()).contains("Executor is 2 min behind");

        longJob(ROW.followedBy(20, 150_000), OptionalLong.empty());
        assertThat(titles()).contains("Executor is 3 min behind");
    }

    @Test
    void aRowThatWaitsForALostRequestIsListedWithItsRemedy() {
        longJob(ROW, OptionalLong.empty());
        var lost = new BacklogBlockers.LostRequest(Duration.ofMinutes(9), "HTTP 502 after 10 s");
        shop.holds = new BacklogBlockers(
                List.of(new BacklogBlockers.Held(Topics.COMMANDS, ROW, Optional.empty(), Optional.of(lost))),
                List.of(),
                List.of());

        assertThat(titles()).contains("1 row waits for a webhook's job that may still run");
        assertThat(verdict().concerns().filter(each -> each.kind() == Concern.Kind.REQUESTS_LOST))
                .singleElement()
                .satisfies(concern -> {
                    assertThat(concern.details().get(0).text()).contains("another 9 min", "HTTP 502 after 10 s");
                    assertThat(concern.command()).isEqualTo("tailrace end-lease " + ROW.id());
                });
    }

    @Test
    void aJobThatHasJustEndedIsNoStall() {
        longJob(ROW, OptionalLong.empty());
        shop.holds = new BacklogBlockers(List.of(), shop.holds.rows(), List.of());
        assertThat(executor().concern()).isEmpty();

        shop.front = new BacklogFront(Map.of(), List.of(ROW.followedBy(1, 0)), 1, OptionalLong.empty());
        assertThat(stalls()).contains("Executor makes no progress");
    }

    @Test
    void retriesShowTheirRunsAndASnoozeIsNoRetry() {
        shop.keys = List.of(key(RowState.RETRYING, 1, "1 0 9 snoozed 5"));
        assertThat(titles()).containsExactly("All is well");

        for (RowState state : List.of(RowState.RETRYING, RowState.RUNNING)) {
            shop.keys = List.of(key(state, 0, "0 5 0 unavailable 5"));
            assertThat(verdict().headline().details().get(0).text()).contains("5 failed runs that used no attempt");
            assertThat(remedies()).contains("do not count as attempts").doesNotContain("run out");
        }

        shop.keys = List.of(key(RowState.RETRYING, 2, "2 0 0 failed 5"));
        assertThat(remedies()).contains("before the attempts run out");

        // A second try, and a replay.
        shop.keys = List.of(key(RowState.RUNNING, 1, "1 0 0 failed 5"), key(RowState.RUNNING, 0, "5 0 0 failed 5"));
        assertThat(titles()).containsExactly("All is well");
    }

    @Test
    void namesACommandWithoutAKeyThatKeepsFailing() {
        shop.commands = List.of(new PendingCommands.NameCounts("mail.send", CommandCounts.NONE, Duration.ZERO, 5));

        assertThat(verdict().headline().details().get(0).text())
                .isEqualTo("mail.send has a command with 5 failed runs");
    }

    private void longJob(BacklogFront.Row row, OptionalLong restSinceMs) {
        shop.age = Duration.ofSeconds(330);
        shop.standing = List.of(EXECUTORS);
        shop.front = new BacklogFront(Map.of(), List.of(row), 1, restSinceMs);
        shop.holds = new BacklogBlockers(
                List.of(new BacklogBlockers.Held(Topics.COMMANDS, row, Optional.empty())), List.of(), List.of());
    }

    private FlowReport.Stage executor() {
        return verdict().flow().stages().get(2);
    }

    @Test
    void lateCommandsPointToTheirCause() {
        shop.commands =
                List.of(new PendingCommands.NameCounts(ROW.name(), CommandCounts.NONE, Duration.ofMinutes(19), 0));
        assertThat(remedies()).contains("No part is behind").doesNotContain("workers");

        shop.isSlotActive = false;
        assertThat(remedies())
                .contains("tailrace run engine", "above: Engine is not running")
                .doesNotContain("workers");

        shop.isSlotActive = true;
        shop.holds = new BacklogBlockers(List.of(), List.of(), List.of(LIMIT));
        assertThat(titles()).containsExactly("All is well");
    }

    @Test
    void aPartThatHasWaitedForAMinuteIsAStall() {
        lateRows(100);
        shop.standing = List.of(EXECUTORS);
        List<StallRule.PartWait> waits = List.of(new StallRule.PartWait("executor", "the login is refused", NOW));

        assertThat(StatusVerdict.ofStalls(CONFIG, shop, waits, NOW).stalls()).isEmpty();
        assertThat(StatusVerdict.ofStalls(CONFIG, shop, waits, NOW.plusSeconds(61))
                        .stalls())
                .map(Concern::remedy)
                .containsExactly("the login is refused");
    }

    @Test
    void aPauseAndAnExecutorWithoutWorkAreNoStall() {
        shop.pauses =
                List.of(new PauseAdmin.Pause("crm.sync", PauseKind.PAUSED, "", Optional.empty(), Optional.empty(), 20));
        shop.members = 0;
        assertThat(stalls()).containsExactly("Router is not running", "Executor is not running");

        shop.backlog = 0;
        assertThat(stalls()).containsExactly("Router is not running");
    }

    @Test
    void manyExecutorsWithoutWorkAreNoStall() {
        shop.channels = List.of("one", "two", "three", "four", "five", "six");
        TailraceConfig config = CONFIG.subscribing(shop.channels.stream()
                .map(name -> new SubscriptionConfig(name, List.of("sales.*")))
                .toList());
        shop.members = 0;
        shop.backlog = 0;

        assertThat(StatusVerdict.of(config, shop, NOW).stalls())
                .map(stall -> stall.title().text())
                .containsExactly("Router is not running");
    }

    private void lateRows(int keys) {
        shop.age = Duration.ofSeconds(330);
        shop.front = new BacklogFront(Map.of(), List.of(ROW.followedBy(50, 0)), keys, OptionalLong.empty());
    }

    private Stream<String> stalls() {
        return verdict().stalls().stream().map(stall -> stall.title().text());
    }

    private String remedies() {
        return verdict().concerns().map(Concern::remedy).toList().toString();
    }

    private StatusVerdict verdict() {
        StatusVerdict verdict = StatusVerdict.of(CONFIG, shop, NOW);
        assertThat(StatusVerdict.ofStalls(CONFIG, shop, List.of(), NOW).stalls())
                .as("the stalls that an executor's watch finds")
                .isEqualTo(verdict.stalls());
        return verdict;
    }

    private Stream<String> titles() {
        return Stream.concat(Stream.of(verdict().headline()), verdict().others().stream())
                .map(concern -> concern.title().text());
    }

    private static WaitingKey key(String key, RowState state, String detail) {
        return key(key, new RowProgress(state, detail, Optional.empty(), 1, ""));
    }

    private static WaitingKey key(RowState state, int attempts, String runs) {
        return key(
                "k",
                new RowProgress(
                        state,
                        "",
                        Optional.of(NOW),
                        attempts,
                        "",
                        Runs.parse(runs, attempts, Optional.empty()),
                        false));
    }

    private static WaitingKey key(String key, RowProgress progress) {
        return new WaitingKey(
                Topics.EVENTS,
                "shop",
                Optional.of(key),
                new WaitingKey.Head("id", "sales.placed", Optional.empty(), Instant.EPOCH, progress, ""),
                2,
                false);
    }
}
