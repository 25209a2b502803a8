package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.record.SchemaWait;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.operations.RowState;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.Concern.Line;
import io.tailrace.operations.status.Concern.Target;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.operations.work.Runs;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the rows that need an operator. The parts' backlogs do not show most of them, because they have been read. */
final class RowConcerns {

    /** The console counts no more rows of one pause. */
    static final int MAX_PAUSED_ROWS = 10_000;

    private RowConcerns() {}

    static List<Concern> ofKeys(WaitingKey.Listing listing, TailraceConfig config, Instant now) {
        List<Concern> all = new ArrayList<>();
        String bound = listing.gaps().isEmpty() ? "" : "At least ";
        inState(listing, RowState.UNDELIVERABLE)
                .collect(
                        Collectors.groupingBy(key -> key.head().progress().detail(), TreeMap::new, Collectors.toList()))
                .forEach((topic, keys) -> all.add(destination(topic, keys, bound, config)));
        all.addAll(DeadLetterConcerns.ofStoppedKeys(
                inState(listing, RowState.STOPPED).toList(), bound, config));
        List<WaitingKey> retrying = listing.keys().stream()
                .filter(key -> isRetried(key.head().progress()))
                .filter(key -> key.head().since().plus(FlowReport.MAX_AGE).isBefore(now))
                .toList();
        if (!retrying.isEmpty()) {
            all.add(keys(Kind.KEYS_RETRYING, retrying, bound, "blocked by retries", retryRemedy(retrying)));
        }
        return all;
    }

    /** A row that keeps failing counts during its runs too, and one that snoozes does not count. */
    private static boolean isRetried(RowProgress head) {
        return head.state() == RowState.RETRYING ? !head.runs().isSnoozing() : head.runsAfterFailures();
    }

    private static String retryRemedy(List<WaitingKey> keys) {
        long endless = keys.stream()
                .map(key -> key.head().progress())
                .filter(head -> head.attempts() == 0 || head.runs().usesNoAttempts())
                .count();
        if (endless == keys.size()) {
            return "These failures do not count as attempts, so the retries continue until you fix the cause.";
        }
        return "The first failure was over a minute ago. Fix its cause before the attempts run out."
                + (endless == 0
                        ? ""
                        : " Rows whose failures do not count as attempts are retried until the cause is fixed.");
    }

    /** A command without an ordering key blocks no key, so {@link #ofKeys} does not see its retries. */
    static List<Concern> ofFailingCommands(SourceConfig source, List<PendingCommands.NameCounts> names, String suffix) {
        List<PendingCommands.NameCounts> failing = names.stream()
                .filter(name -> name.failedRuns() >= PendingCommands.MANY_RUNS)
                .sorted(Comparator.comparingLong(PendingCommands.NameCounts::failedRuns)
                        .reversed())
                .toList();
        if (failing.isEmpty()) {
            return List.of();
        }
        String remedy = "The commands will be retried. Fix the cause, which their last error shows.";
        return List.of(Concern.of(Kind.COMMANDS_FAILING, "Commands" + suffix + " keep failing", remedy)
                .listing(
                        failing,
                        name -> Line.of(
                                "",
                                name.name(),
                                " has a command with " + Plural.of(name.failedRuns(), "failed run"),
                                new Target.Commands(source, name.name())))
                .run(ShellText.commandLine(List.of(
                                "commands",
                                "list",
                                "--status=pending",
                                "--name=" + failing.getFirst().name()))
                        + (suffix.isEmpty() ? "" : " --source=" + source.name())));
    }

    static List<Concern> ofLostRequests(SourceConfig source, BacklogBlockers holds, String suffix) {
        List<BacklogBlockers.Held> lost = holds.rows().stream()
                .filter(held -> held.lost().isPresent())
                .distinct()
                .toList();
        if (lost.isEmpty()) {
            return List.of();
        }
        String title = "%s%s %s for a webhook's job that may still run"
                .formatted(Plural.of(lost.size(), "row"), suffix, lost.size() == 1 ? "waits" : "wait");
        String remedy = "The request has ended without the job's answer, so the row blocks its key until the request's"
                + " time limit. After a timeout such as HTTP 504, the row also keeps its worker and counts against"
                + " max-running. If you know that the job has ended, end the row's lease.";
        BacklogBlockers.Held first = lost.getFirst();
        return List.of(Concern.of(Kind.REQUESTS_LOST, title, remedy)
                .affecting(lost.size())
                .listing(lost, RowConcerns::lostRequest)
                .run("tailrace end-lease " + first.row().id()
                        + (first.channel().equals(Topics.COMMANDS) ? "" : " --channel=" + first.channel())
                        + (suffix.isEmpty() ? "" : " --source=" + source.name())));
    }

    private static Line lostRequest(BacklogBlockers.Held held) {
        BacklogBlockers.LostRequest request = held.lost().orElseThrow();
        return Line.of("%s %s waits another %s%s"
                .formatted(
                        SafeText.of(held.row().name()),
                        held.row().id(),
                        Amounts.duration(request.remaining()),
                        request.error().isEmpty() ? "" : "; last error: " + SafeText.of(request.error())));
    }

    private static Stream<WaitingKey> inState(WaitingKey.Listing listing, RowState state) {
        return listing.keys().stream().filter(key -> key.head().progress().state() == state);
    }

    private static long rowsOf(List<WaitingKey> keys) {
        return keys.stream().mapToLong(key -> key.behind() + 1).sum();
    }

    private static Concern destination(String topic, List<WaitingKey> keys, String bound, TailraceConfig config) {
        long rows = rowsOf(keys);
        String events = bound + Plural.of(rows, "event") + (rows == 1 ? " waits for " : " wait for ");
        Optional<SchemaWait> schema = SchemaWait.parse(topic);
        if (schema.isPresent()) {
            String subject = SafeText.of(schema.get().subject());
            String place = " of the topic " + schema.get().topic();
            Line title = Line.of(events + "a schema in the subject ", subject, place, new Target.WaitingKeys());
            return Concern.of(Kind.DESTINATION_DOWN, title, RowState.SCHEMA_REMEDY)
                    .affecting(rows)
                    .listing(keys, RowConcerns::keyLine)
                    .run("tailrace contracts publish");
        }
        Line title = topic.isEmpty()
                ? Line.of(events, "a destination topic", "", new Target.WaitingKeys())
                : Line.of(events + "the topic ", topic, "", new Target.WaitingKeys());
        return Concern.of(Kind.DESTINATION_DOWN, title, RowState.UNDELIVERABLE.remedy())
                .affecting(rows)
                .listing(keys, RowConcerns::keyLine)
                .run(
                        topic.matches("\\w[\\w.-]*")
                                ? new TopicCatalog(config)
                                        .destination(topic)
                                        .createCommand(config.kafka().bootstrapServers())
                                : "");
    }

    /** @param keys a key that waits in several channels has an entry for each, and counts once */
    static Concern keys(Kind kind, List<WaitingKey> keys, String bound, String state, String remedy) {
        int count = StoppedKeyCount.distinct(keys);
        Optional<String> only = keys.getFirst().key().filter(_ -> count == 1 && bound.isEmpty());
        Line title = only.map(key -> Line.of("Key ", key, " is " + state, new Target.Key(key)))
                .orElse(Line.of(
                        bound,
                        Plural.of(count, "key"),
                        (count == 1 ? " is " : " are ") + state,
                        new Target.WaitingKeys()));
        return Concern.of(kind, title, remedy)
                .affecting(rowsOf(keys))
                .listing(keys, key -> only.isPresent() ? Line.of(head(key)) : keyLine(key))
                .run(ShellText.commandLine(
                        only.map(key -> key.startsWith("-") ? List.of("trace", "--", key) : List.of("trace", key))
                                .orElse(List.of("keys"))));
    }

    private static Line keyLine(WaitingKey waiting) {
        return waiting.key()
                .map(key -> Line.of("", key, " at " + head(waiting), new Target.Key(key)))
                .orElse(Line.of("Without a key: " + head(waiting)));
    }

    private static String head(WaitingKey key) {
        String error = key.head().cause();
        String behind = " (" + (key.hasMore() ? "at least " : "") + Plural.of(key.behind(), "row") + " behind it)";
        Runs runs = key.head().progress().runs();
        return SafeText.of(key.head().name())
                + (Topics.isSubscriptionName(key.channel()) ? " in " + key.channel() : "")
                + (runs.count() < 2 ? "" : " after " + runs.summary())
                + (key.behind() == 0 ? "" : behind)
                + (error.isEmpty() ? "" : ": " + SafeText.singleLine(error));
    }

    /** @param suffix names the source, if there are several */
    static List<Concern> ofPauses(Map<String, List<PauseAdmin.Pause>> byChannel, String suffix) {
        List<Concern> all = new ArrayList<>();
        new TreeMap<>(byChannel)
                .forEach((channel, pauses) -> pauses.stream()
                        // The note of a missing handler can outlast its rows.
                        .filter(pause -> pause.kind() != PauseKind.MISSING || pause.rows() > 0)
                        .forEach(pause -> all.add(pause(pause, channel, suffix).affecting(pause.rows()))));
        return all;
    }

    private static Concern pause(PauseAdmin.Pause pause, String channel, String suffix) {
        String place = (channel.equals(Topics.COMMANDS) ? "" : " in " + channel) + suffix;
        String rows = (pause.rows() > MAX_PAUSED_ROWS ? "over " : "")
                + Plural.of(Math.min(pause.rows(), MAX_PAUSED_ROWS), "row");
        String waiting = pause.rows() == 0 ? "" : ", with " + rows + " waiting";
        Function<String, Line> title = state -> Line.of("", pause.name(), place + state + waiting, new Target.Pauses());
        return switch (pause.kind()) {
            case PAUSED ->
                Concern.of(
                        Kind.PAUSED,
                        title.apply(" is paused"),
                        "Paused by %s%s. An operator must resume it."
                                .formatted(
                                        SafeText.of(pause.by().orElse("an operator")),
                                        pause.note()
                                                .filter(note -> !note.isBlank())
                                                .map(note -> ": " + SafeText.of(note))
                                                .orElse("")));
            case BROKEN -> openBreaker(pause, place, waiting);
            case MISSING ->
                Concern.of(
                        Kind.HANDLER_MISSING,
                        title.apply(" has no handler"),
                        "Deploy the release that has its handler, or switch the handler on. The rows then run in order."
                                + (channel.equals(Topics.COMMANDS)
                                        ? ""
                                        : " By default, events that no executor handles in any version are set aside"
                                                + " after two minutes, and their keys go on.")
                                + " If the name is wrong, see docs/use/handlers.md#missing-handlers.");
        };
    }

    private static Concern openBreaker(PauseAdmin.Pause pause, String place, String waiting) {
        BreakerScope scope = BreakerScope.parse(pause.name());
        String tenant = scope.tenant() == null ? "" : " for the tenant " + SafeText.of(scope.tenant());
        String state = place + " is paused by its circuit breaker" + tenant + waiting;
        return Concern.of(
                        Kind.CIRCUIT_OPEN,
                        Line.of("", scope.name(), state, new Target.Pauses()),
                        ("Its handler reports that a dependency is unavailable. Restore the"
                                        + " dependency, and the %s resumes automatically.")
                                .formatted(tenant.isEmpty() ? "name" : "tenant"))
                .listing(pause.note().stream().toList(), note -> Line.of(SafeText.singleLine(note)));
    }

    /** @param holds is asked only if a command is late; those that wait for a limit do not count */
    static List<Concern> ofLateCommands(
            SourceConfig source,
            List<PendingCommands.NameCounts> names,
            Supplier<BacklogBlockers> holds,
            FlowReport flow,
            String suffix) {
        List<PendingCommands.NameCounts> overdue = names.stream()
                .filter(name -> name.lateness().compareTo(FlowReport.MAX_AGE) > 0)
                .toList();
        BacklogBlockers known = overdue.isEmpty() ? BacklogBlockers.NONE : holds.get();
        List<PendingCommands.NameCounts> late = overdue.stream()
                .filter(name -> known.limitOf(Topics.COMMANDS, name.name()).isEmpty())
                .sorted(Comparator.comparing(PendingCommands.NameCounts::lateness)
                        .reversed())
                .toList();
        if (late.isEmpty()) {
            return List.of();
        }
        String title = "Commands%s are up to %s late"
                .formatted(suffix, Amounts.duration(late.getFirst().lateness()));
        return List.of(Concern.of(Kind.COMMANDS_LATE, title, whyLate(source, flow))
                .affecting(late.stream()
                        .mapToLong(name -> name.counts().count(RowState.DUE))
                        .sum())
                .listing(
                        late,
                        name -> Line.of(
                                "",
                                name.name(),
                                " is %s late, with %s due"
                                        .formatted(
                                                Amounts.duration(name.lateness()),
                                                Amounts.number(name.counts().count(RowState.DUE))),
                                new Target.Commands(source, name.name()))));
    }

    private static String whyLate(SourceConfig source, FlowReport flow) {
        List<FlowReport.Stage> path = flow.stages().stream()
                .filter(stage -> stage.place().source().map(source::equals).orElse(true))
                .filter(stage -> !Topics.isSubscriptionName(stage.place().channel()))
                .toList();
        Optional<Concern> cause = path.stream()
                .filter(stage ->
                        stage.state() == FlowReport.State.NOT_RUNNING || stage.state() == FlowReport.State.BEHIND)
                .flatMap(stage -> stage.concern().stream())
                .findFirst();
        if (cause.isPresent()) {
            return "The likely cause is above: " + cause.get().title().text() + ".";
        }
        return path.stream().anyMatch(stage -> stage.state() == FlowReport.State.UNKNOWN)
                ? "The cause is not known, because not every part could be checked."
                : "No part is behind. If the rows do not move now, Kafka may have lost their records."
                        + " Upkeep resends such rows within half an hour; tailrace reconcile resends them at once.";
    }
}
