package io.tailrace.operations.search;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.SchemaWait;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.Remedy;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.trace.WaitingKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A line of a {@link Story} that is stuck, and what an operator can do about it.
 *
 * @param command the arguments of the {@code tailrace} call to make next, unquoted
 */
public record StuckRow(Story.Line line, String remedy, List<String> command) {

    /** Every row passes through some states. It is stuck in one of them only after this time, or a longer handler timeout. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Worst first. A state that is caused by another comes after it. */
    private static final List<RowState> STUCK = List.of(
            RowState.STOPPED,
            RowState.DEAD,
            RowState.UNDELIVERABLE,
            RowState.PAUSED,
            RowState.RETRYING,
            RowState.UNROUTED,
            RowState.LIMITED,
            RowState.RUNNING,
            RowState.DUE,
            RowState.BLOCKED,
            RowState.UNKNOWN,
            RowState.UNRECORDED);

    private static final Set<RowState> USUAL = Set.of(
            RowState.UNROUTED, RowState.LIMITED, RowState.RUNNING, RowState.DUE, RowState.UNKNOWN, RowState.UNRECORDED);

    /** Returns the stuck lines, worst first and then newest first. */
    static List<StuckRow> among(List<Story.Line> lines, TailraceConfig config, Instant now) {
        return lines.stream()
                .filter(line -> isStuck(line, config, now))
                .sorted(Comparator.comparingInt((Story.Line line) -> STUCK.indexOf(line.state()))
                        .thenComparing(line -> line.lastStep().orElse(Instant.MIN), Comparator.reverseOrder()))
                .map(line -> of(line, config))
                .toList();
    }

    /** Names the row, such as "Command mail.send" or "Event sales.paid in subscription billing". */
    public String subject() {
        String row = (line.delivery().channel().equals(Topics.COMMANDS) ? "Command " : "Event ")
                + line.row().name();
        return line.isSubscription() ? row + " in subscription " + line.title() : row;
    }

    /** Returns the root cause of the last error, on one line; empty if there is none. */
    public String error() {
        return line.delivery().rootCause();
    }

    /** Returns when a dead row died last. The tables count no replays, so only this time shows that one has failed. */
    public Optional<Instant> deadSince() {
        return line.lastStep().filter(_ -> line.state().isDead());
    }

    private static boolean isStuck(Story.Line line, TailraceConfig config, Instant now) {
        Duration age = Duration.between(line.lastStep().orElse(now), now);
        if ((line.state() == RowState.UNRECORDED && !isOwed(line, config, age))
                || (line.state() == RowState.UNKNOWN && !isUncaptured(line, config, age))) {
            return false;
        }
        RowProgress cause = line.state() == RowState.BLOCKED
                ? head(line).progress()
                : line.delivery().progress();
        Duration patience = cause.state() == RowState.RUNNING
                ? Collections.max(List.of(PATIENCE, config.executor().handlerTimeout()))
                : PATIENCE;
        boolean isOverdue = !USUAL.contains(cause.state()) || age.compareTo(patience) > 0;
        return STUCK.contains(line.state())
                && !cause.isLongJob()
                && (isOverdue || cause.runsAfterFailures() || cause.awaitsLostAnswer());
    }

    /** Whether the subscription could have received the event, and its inbox row would not have been purged. */
    private static boolean isOwed(Story.Line line, TailraceConfig config, Duration age) {
        Duration inbox = config.retention().inbox();
        return line.row().deliveries().getFirst().progress().state() == RowState.DELIVERED
                && (inbox.isZero() || age.compareTo(inbox) < 0);
    }

    private static boolean isUncaptured(Story.Line line, TailraceConfig config, Duration age) {
        return line.delivery().progress().detail().equals(RowProgress.NOT_CAPTURED)
                && age.compareTo(config.topics().rawRetention()) < 0;
    }

    private static StuckRow of(Story.Line line, TailraceConfig config) {
        String channel = line.delivery().channel();

        // Only the commands of one source have unique row ids.
        boolean isUnique = channel.equals(Topics.COMMANDS) && config.sources().size() == 1;
        String id = line.delivery().letterId().filter(_ -> !isUnique).orElse(line.id());
        String remedy = line.state().remedy();
        if (line.delivery().progress().awaitsLostAnswer()) {
            return new StuckRow(
                    line,
                    "The job may still run, so its key waits. If you know that the job has ended, end the wait.",
                    inSource(line, config, "end-lease", "--channel=" + channel, line.id()));
        }
        return switch (line.state()) {
            case STOPPED, DEAD -> ofDead(line, id);
            case PAUSED ->
                new StuckRow(
                        line,
                        remedy,
                        inSource(line, config, line.isSubscription() ? "subscriptions" : "commands", "paused"));
            case RETRYING ->
                channel.equals(Topics.EVENTS)
                        ? new StuckRow(
                                line,
                                remedy + " The full error may show the cause.",
                                List.of("trace", "--payload", line.id()))
                        : new StuckRow(
                                line,
                                remedy + " Once the cause is fixed, you can retry the row at once. To give it up, use"
                                        + " cancel instead of run-now.",
                                line.isSubscription()
                                        ? inSource(
                                                line, config, "commands", "run-now", "--channel=" + channel, line.id())
                                        : inSource(line, config, "commands", "run-now", line.id()));
            case RUNNING ->
                line.delivery().progress().runsAfterFailures()
                        ? new StuckRow(
                                line,
                                "The handler is running again after several failures. The full error may"
                                        + " show the cause.",
                                List.of("trace", "--payload", line.id()))
                        : new StuckRow(line, remedy, List.of("status"));
            case UNDELIVERABLE ->
                new StuckRow(
                        line,
                        SchemaWait.parse(line.delivery().progress().detail()).isPresent()
                                ? RowState.SCHEMA_REMEDY
                                : remedy,
                        List.of("status"));
            case BLOCKED ->
                new StuckRow(line, remedy, List.of("trace", head(line).id()));
            default -> new StuckRow(line, remedy, List.of("status"));
        };
    }

    private static WaitingKey.Head head(Story.Line blocked) {
        return blocked.delivery().queue().orElseThrow().head();
    }

    private static StuckRow ofDead(Story.Line line, String letterId) {
        RowTrace.Delivery own = line.delivery();
        Remedy remedy = own.remedy()
                .orElseGet(() -> Remedy.of(
                        own.channel(), line.row().name(), own.progress().detail()));
        String text = line.state() == RowState.STOPPED
                ? remedy.textOfStop()
                : remedy == Remedy.FIX_CAUSE ? line.state().remedy() : remedy.text();
        if (remedy == Remedy.DEPLOY_OR_END) {
            text += " To end it, run "
                    + Remedy.endPattern(own.channel(), line.row().name()) + ".";
        }
        if (remedy.isDiscard()) {
            return new StuckRow(
                    line,
                    text,
                    remedy == Remedy.READ_AGAIN
                            ? List.of("dlq", "show", line.id())
                            : List.of("trace", "--payload", line.id()));
        }
        // One corrected payload serves all subscriptions that could not read the event.
        String channels = line.row().deliveries().stream()
                .filter(each -> each.equals(own)
                        || (remedy == Remedy.CORRECT_PAYLOAD
                                && each.progress().state() == line.state()
                                && each.progress()
                                        .detail()
                                        .equals(own.progress().detail())
                                && each.letterId().equals(own.letterId())))
                .map(RowTrace.Delivery::channel)
                .collect(Collectors.joining(","));
        return new StuckRow(line, text, List.of("dlq", "replay", "--channel=" + channels, letterId));
    }

    /** Adds the option that a verb for one database needs if there are several. */
    private static List<String> inSource(Story.Line line, TailraceConfig config, String... arguments) {
        Stream<String> option = config.eachSource().stream()
                .filter(each -> config.sources().size() > 1
                        && each.ceSource().equals(line.row().source()))
                .map(each -> "--source=" + each.source().name());
        return Stream.concat(Stream.of(arguments), option).toList();
    }
}
