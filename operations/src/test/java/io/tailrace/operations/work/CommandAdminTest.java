package io.tailrace.operations.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.operations.search.CommandList;
import io.tailrace.operations.status.Reading;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.operations.upkeep.CommandPurge;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.operations.work.RowActions.ActionResult;
import io.tailrace.testkit.PersianLocale;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Clock;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class CommandAdminTest {

    private static final UUID PENDING = UUID.fromString("0190b7a0-0000-7000-8000-000000000001");
    private static final UUID DEAD = UUID.fromString("0190b7a0-0000-7000-8000-000000000002");
    private static final UUID LATER = UUID.fromString("0190b7a0-0000-7000-8000-000000000003");
    private static final UUID UNKNOWN = UUID.fromString("0190b7a0-0000-7000-8000-000000000009");

    private Stack stack;
    private TailraceConfig config;
    private CommandAdmin commands;

    @BeforeEach
    void rows(Stack stack) throws Exception {
        this.stack = stack;
        config = TableFixture.on(stack).config;
        commands = new CommandAdmin(config.source());
        stack.execute(
                "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, created_at) VALUES ('"
                        + PENDING + "', 'billing.charge_card', 'k1', '{\"card\":\"4711\"}', now() - interval '3 s')",
                "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, status, attempts, place, reason, last_error,"
                        + " created_at) VALUES ('" + DEAD
                        + "', 'billing.refund', 'k2', 'DEAD', 5, (1::bigint << 48) + 7, 'rejected', 'boom', now() - interval '2 s')",
                "INSERT INTO tailrace.internal_command (id, command_name, run_at) VALUES ('" + LATER
                        + "', 'mail', 'infinity')");
    }

    @Test
    void countsListsAndFindsCommands() {
        assertThat(counts("*")).isEqualTo("{DUE=1, SCHEDULED=1, DEAD=1}");
        assertThat(commands.count(Optional.of("billing.*")).count(Status.PENDING))
                .isEqualTo(1);
        assertThat(list(Optional.empty(), Optional.empty())).containsExactly(LATER, DEAD, PENDING);
        assertThat(list(Optional.of(Status.DEAD), Optional.of("k2"))).containsExactly(DEAD);
        assertThat(list(Optional.of(Status.DEAD), Optional.of("k1"))).isEmpty();
        assertThat(commands.find(LATER))
                .get()
                .satisfies(later -> assertThat(later.timing().runAt()).isEqualTo("infinity"));
        assertThat(commands.find(DEAD)).get().satisfies(dead -> {
            assertThat(dead.delivery().place()).contains("1:7");
            assertThat(dead.delivery().reason()).contains("rejected");
            assertThat(dead.lastError()).isEqualTo("boom");
        });
        assertThat(commands.find(UNKNOWN)).isEmpty();
        assertThat(commands.find(PENDING).toString()).doesNotContain("4711");
        assertThat(commands.payload(PENDING, SecretPaths.NONE)).contains("{\"card\":\"4711\"}");
        assertThat(commands.payload(PENDING, SecretPaths.of(List.of("card")))).contains("{\"card\":null}");
    }

    @Test
    void countsWithoutRightsOnPauses() throws Exception {
        String role = stack.database() + "_reader";
        stack.execute(
                "CREATE ROLE %1$s LOGIN; GRANT USAGE ON SCHEMA tailrace TO %1$s; GRANT SELECT ON tailrace.internal_command TO %1$s"
                        .formatted(role));
        SourceConfig source = config.source();
        CommandAdmin reader = new CommandAdmin(new SourceConfig(
                source.host(), source.port(), source.database(), role, source.password(), "disable", source.tables()));
        assertThat(reader.count(Optional.empty())).isEqualTo(commands.count(Optional.empty()));
    }

    @Test
    void underscoreInNameIsNotAWildcard() {
        assertThat(commands.count(Optional.of("billing.chargeXcard")).count(Status.PENDING))
                .isZero();
        assertThat(commands.count(Optional.of("billing.charge_card")).count(Status.PENDING))
                .isEqualTo(1);
    }

    @Test
    void actionsReturnTheResultOfTheSqlFunction() throws Exception {
        assertThat(change(actions -> actions.requeue(PENDING))).isEqualTo(ActionResult.NOT_DEAD);
        assertThat(change(actions -> actions.cancel("commands", DEAD).result())).isEqualTo(ActionResult.NOT_PENDING);
        assertThat(change(actions -> actions.cancel("commands", UNKNOWN).result()))
                .isEqualTo(ActionResult.NOT_FOUND);
        assertThat(change(actions -> actions.runNow("commands", LATER))).isEqualTo(ActionResult.OK);
        assertThat(change(actions -> actions.reschedule(LATER, OffsetDateTime.parse("2100-01-01T00:00:00+02:00"))))
                .isEqualTo(ActionResult.OK);
        assertThat(commands.find(LATER))
                .get()
                .satisfies(later -> assertThat(later.timing().runAt()).isEqualTo("2099-12-31T22:00:00.000Z"));
        try (Connection worker = stack.connect()) {
            worker.setAutoCommit(false);
            worker.createStatement()
                    .execute("SELECT FROM tailrace.internal_command WHERE id = '" + PENDING + "' FOR UPDATE");
            assertThat(tryOut(actions -> actions.cancel("commands", PENDING).result()))
                    .isEqualTo(ActionResult.RUNNING);
        }
        assertThat(change(actions -> actions.cancel("commands", PENDING).result()))
                .isEqualTo(ActionResult.OK);
        assertThat(commands.find(PENDING))
                .get()
                .satisfies(cancelled -> assertThat(cancelled.status()).isEqualTo(Status.CANCELLED));
    }

    @Test
    void countsEachState() throws Exception {
        stack.execute(
                // PENDING is due. In key k1, one row waits for a retry and blocks two others.
                "UPDATE tailrace.internal_command SET ordering_key = 'k9' WHERE id = '" + PENDING + "'",
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, place, not_before)"
                        + " VALUES ('mail', 'k1', 7, now() + interval '1 hour'), ('mail', 'k1', 8, NULL), ('mail', 'k1', NULL, NULL)",
                "INSERT INTO tailrace.internal_command (command_name, hold, not_before) VALUES ('mail', 'mail', 'infinity')",
                "INSERT INTO tailrace.internal_command (command_name, status) VALUES ('mail', 'COMPLETED'), ('mail', 'CANCELLED')");
        assertThat(counts("*"))
                .isEqualTo("{DUE=1, SCHEDULED=1, RETRYING=1, BLOCKED=2, PAUSED=1, COMPLETED=1, DEAD=1, CANCELLED=1}");
        assertThat(counts("billing.*")).isEqualTo("{DUE=1, DEAD=1}");

        // No executor has seen the row since the pause.
        stack.execute("SELECT tailrace.pause_commands(command_name) FROM tailrace.internal_command WHERE id = '"
                + PENDING + "'");
        assertThat(counts("*"))
                .isEqualTo("{SCHEDULED=1, RETRYING=1, BLOCKED=2, PAUSED=2, COMPLETED=1, DEAD=1, CANCELLED=1}");
    }

    @Test
    void dryRunReturnsResultsWithoutChangingRows() throws Exception {
        String before = rows();
        assertThat(tryOut(actions -> actions.cancel("commands", PENDING).result()))
                .isEqualTo(ActionResult.OK);
        assertThat(tryOut(actions -> actions.requeue(DEAD))).isEqualTo(ActionResult.OK);
        assertThat(tryOut(actions -> actions.runNow("commands", LATER))).isEqualTo(ActionResult.OK);
        assertThat(tryOut(actions -> actions.cancel("commands", DEAD).result())).isEqualTo(ActionResult.NOT_PENDING);
        assertThat(rows()).isEqualTo(before);
        assertThat(change(actions -> actions.cancel("commands", PENDING).result()))
                .isEqualTo(ActionResult.OK);
    }

    private ActionResult change(RowActions.Work<ActionResult> work) {
        return RowActions.run(config.source(), false, work);
    }

    private ActionResult tryOut(RowActions.Work<ActionResult> work) {
        return RowActions.run(config.source(), true, work);
    }

    private String rows() throws Exception {
        try (Connection connection = stack.connect();
                var found = connection
                        .createStatement()
                        .executeQuery(
                                "SELECT string_agg(to_jsonb(c)::text, ' ' ORDER BY id) FROM tailrace.internal_command c")) {
            found.next();
            return String.valueOf(found.getString(1));
        }
    }

    @Test
    void purgesFinishedCommandsByNameAndAge() throws Exception {
        stack.execute("INSERT INTO tailrace.internal_command (command_name, status, completed_at, run_at)"
                + " SELECT name, 'COMPLETED', now() - age, now() - age FROM (VALUES ('a.x', interval '3 hours'), ('a.x', interval '1 hour'),"
                + " ('a.y', interval '3 hours'), ('b', interval '3 hours')) AS v (name, age)");
        stack.createTopic("operations", 1);
        List<String> names = new ArrayList<>();
        CommandPurge purge = new CommandPurge(config, names::add);
        Duration age = Duration.ofHours(2);
        try (TableFixture.SlotAdvancer engine = new TableFixture(stack, config).startAdvancer()) {
            assertThat(purge.purge(Optional.of("a.*"), age, true)).contains(2L);
            assertThat(purge.purge(Optional.of("a.*"), age, false)).contains(2L);
            assertThat(PersianLocale.during(() -> purge.purge(Optional.empty(), age, false)))
                    .contains(1L);
        }
        assertThat(names).containsExactly("a.x", "a.y", "a.x", "a.y", "b");
        assertThat(counts("*")).isEqualTo("{DUE=1, SCHEDULED=1, COMPLETED=1, DEAD=1}");
    }

    @Test
    void replayRequeuesDeadCommandOnce() {
        DeadLetterFixture dlq = new DeadLetterFixture(config);
        dlq.add(Topics.COMMANDS, DEAD.toString(), "k2", "inline", "{}");
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(config);
        Replay.OperatorRequest request = new Replay.OperatorRequest("r", "somebody", false);
        Replay.ActionReport report = deadLetters.replay(Topics.COMMANDS, DeadLetterFilter.ALL, request);
        assertThat(report.count(Outcome.REPLAYED)).isEqualTo(1);
        assertThat(commands.find(DEAD)).get().satisfies(requeued -> {
            assertThat(requeued.status()).isEqualTo(Status.PENDING);
            assertThat(requeued.delivery().attempts()).isZero();
        });
        assertThat(deadLetters
                        .replay(Topics.COMMANDS, DeadLetterFilter.ofRows(java.util.Set.of(DEAD.toString())), request)
                        .count(Outcome.ALREADY_REQUEUED))
                .isEqualTo(1);
        // The router writes the tombstone, in the transaction that adds the row to its lane.
        assertThat(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL)).hasSize(1);
    }

    @Test
    void statusIsPartialWhenDatabaseIsUnreachable() {
        DeadLetterFixture dlq = new DeadLetterFixture(config);
        dlq.addEvents(3, 1);
        StatusCollector.StatusReport status = new StatusCollector(config, Clock.systemUTC()).collect();
        assertThat(status.problems()).isEmpty();
        StatusCollector.SourceStatus source = status.sources().get(0);
        assertThat(source.knownSlot())
                .get()
                .satisfies(slot -> assertThat(slot.walStatus()).isEqualTo("reserved"));
        assertThat(source.position().value()).contains(Optional.empty());
        assertThat(source.commands().value().map(PendingCommands.Survey::counts))
                .contains(commands.count(Optional.empty()));
        assertThat(deadEvents(status)).contains(Map.of("no-route", 3L));

        TailraceConfig unreachable =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "nowhere");
        StatusCollector.StatusReport partial = new StatusCollector(unreachable, Clock.systemUTC()).collect();
        assertThat(partial.problems()).isNotEmpty().allMatch(problem -> problem.contains("nowhere at 127.0.0.1:1"));
        assertThat(deadEvents(partial)).contains(Map.of("no-route", 3L));
    }

    private static Optional<Map<String, Long>> deadEvents(StatusCollector.StatusReport report) {
        return Optional.ofNullable(report.deadLetters().get(Topics.EVENTS))
                .flatMap(Reading::value)
                .map(DeadLetterSummary::byReason);
    }

    private String counts(String name) {
        return commands.count(Optional.of(name)).byState().toString();
    }

    private List<UUID> list(Optional<Status> status, Optional<String> key) {
        return new CommandList(status, Optional.empty(), key, Optional.empty(), 10)
                .read(config, Clock.systemUTC()).stream().map(CommandInfo::id).toList();
    }
}
