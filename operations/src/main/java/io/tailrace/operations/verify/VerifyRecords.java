package io.tailrace.operations.verify;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.operations.TimeWindow;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What verification keeps about one source in the operations topic, under {@code verify/<source>/}. Each key has one
 * kind of writer, so upkeep and an operator cannot overwrite each other.
 *
 * <table>
 * <caption>Keys</caption>
 * <tr><td>{@code accepted/<id>/<channel>/<verdict>/<copies>}</td><td>the operator who accepted a finding; a digest replaces the copies of an event that shares its id</td></tr>
 * <tr><td>{@code repaired/<time>/<table>}</td><td>the operator who accepted {@link MissedRows}</td></tr>
 * <tr><td>{@code cursor}</td><td>where upkeep's next pass begins, and {@code held} if rows there are unjudged</td></tr>
 * <tr><td>{@code alarm}</td><td>the wrong rows that upkeep has found</td></tr>
 * <tr><td>{@code mended}</td><td>the alarm that a later verification no longer confirmed</td></tr>
 * <tr><td>{@code backlog}</td><td>the time of an outage whose rows are not verified yet</td></tr>
 * <tr><td>{@code pass}</td><td>what upkeep's last {@link Pass} has covered and seen</td></tr>
 * <tr><td>{@code covered}</td><td>the backlog that a later verification has covered</td></tr>
 * </table>
 */
public final class VerifyRecords {

    /**
     * Wrong rows that upkeep has found.
     *
     * @param since the start of a window that contains them all
     * @param until when the last were found
     * @param missing the most that one pass has found, like {@code doubled}
     * @param channels those with wrong rows
     */
    public record Alarm(Instant since, Instant until, long missing, long doubled, Set<String> channels) {

        /** Returns an alarm that covers both. */
        public Alarm plus(Alarm later) {
            return new Alarm(
                    since.isBefore(later.since) ? since : later.since,
                    later.until,
                    Math.max(missing, later.missing),
                    Math.max(doubled, later.doubled),
                    Stream.concat(channels.stream(), later.channels.stream()).collect(Collectors.toSet()));
        }

        private String text() {
            return "%s %s %s %s %s"
                    .formatted(since, until, missing, doubled, String.join(",", new TreeSet<>(channels)));
        }
    }

    /**
     * Where upkeep's next pass begins.
     *
     * @param isHeld whether it stays behind for rows that a lagging part or a gap has kept from being judged
     */
    public record Cursor(Instant time, boolean isHeld) {}

    /**
     * A pass of upkeep.
     *
     * @param percent the share of the time since the previous pass that it has covered
     * @param leaderEpochs changes when a partition gets another leader
     */
    public record Pass(int percent, long leaderEpochs) {}

    /**
     * Upkeep's state. Each part is empty if it was never stored, and alarm and backlog also once they have ended.
     *
     * @param backlog the time of an outage whose rows are not verified yet
     */
    public record State(
            Optional<Cursor> cursor, Optional<Alarm> alarm, Optional<TimeWindow> backlog, Optional<Pass> lastPass) {

        public State(Optional<Cursor> cursor, Optional<Alarm> alarm, Optional<TimeWindow> backlog) {
            this(cursor, alarm, backlog, Optional.empty());
        }
    }

    private static final String PASS = "pass";
    private static final String CURSOR = "cursor";
    private static final String ALARM = "alarm";
    private static final String MENDED = "mended";
    private static final String BACKLOG = "backlog";
    private static final String COVERED = "covered";
    private static final String HELD = " held";

    private final TailraceConfig config;
    private final OperationsTopic topic;

    /** @param config restricted to one source */
    public VerifyRecords(TailraceConfig config) {
        this.config = config;
        this.topic = new OperationsTopic(config);
    }

    static String acceptedPrefix(TailraceConfig config) {
        return prefix(config) + OperationsKey.ACCEPTED.prefix();
    }

    static String prefix(TailraceConfig config) {
        return OperationsKey.VERIFY.prefix(config.source().name());
    }

    /** Makes later verifications count these rows without reporting them. */
    public void accept(List<Finding> findings, String operator) {
        Map<String, String> entries = new HashMap<>();
        findings.forEach(finding -> entries.put(finding.id() + "/" + finding.acceptance(), operator));
        topic.write(acceptedPrefix(config), entries);
    }

    /** A value that cannot be parsed counts as absent. */
    public State read() {
        Map<String, String> stored = topic.read(prefix(config));
        return new State(
                parse(
                        Optional.ofNullable(stored.get(CURSOR)),
                        fields -> new Cursor(Instant.parse(fields[0]), fields.length > 1)),
                parse(
                        Optional.ofNullable(stored.get(ALARM)).filter(text -> !text.equals(stored.get(MENDED))),
                        fields -> new Alarm(
                                Instant.parse(fields[0]),
                                Instant.parse(fields[1]),
                                Long.parseLong(fields[2]),
                                Long.parseLong(fields[3]),
                                Set.of(fields[4].split(",", -1)))),
                parse(
                        Optional.ofNullable(stored.get(BACKLOG)).filter(text -> !text.equals(stored.get(COVERED))),
                        fields -> new TimeWindow(Instant.parse(fields[0]), Instant.parse(fields[1]))),
                parse(
                        Optional.ofNullable(stored.get(PASS)),
                        fields -> new Pass(Integer.parseInt(fields[0]), Long.parseLong(fields[1]))));
    }

    private static <T> Optional<T> parse(Optional<String> text, Function<String[], T> parser) {
        try {
            return text.map(each -> parser.apply(each.split(" ", -1)));
        } catch (DateTimeException | IllegalArgumentException | IndexOutOfBoundsException _) {
            return Optional.empty();
        }
    }

    /** Stores the cursor last, so that no crash moves it past rows that were never reported. */
    public void write(State state) {
        Map<String, String> entries = new LinkedHashMap<>();
        state.alarm().ifPresent(alarm -> entries.put(ALARM, alarm.text()));
        entries.put(BACKLOG, state.backlog().map(VerifyRecords::text).orElse("none"));
        state.lastPass().ifPresent(pass -> entries.put(PASS, pass.percent() + " " + pass.leaderEpochs()));
        state.cursor().ifPresent(cursor -> entries.put(CURSOR, cursor.time() + (cursor.isHeld() ? HELD : "")));
        topic.write(prefix(config), entries);
    }

    /**
     * Ends upkeep's alarm if the report has judged all rows of its window and channels, and found none wrong.
     *
     * @param alarm as it was before the verification began
     * @param acceptsUnjudged whether the operator gives up the rows that can no longer be judged
     * @return whether the alarm was ended
     */
    public boolean endIfMended(Alarm alarm, VerifyReport report, boolean acceptsUnjudged) {
        boolean isJudged = !report.reach().since().isAfter(alarm.since())
                && alarm.channels().stream()
                        .map(channel -> report.reach().judgedUntil().getOrDefault(channel, Instant.MIN))
                        .noneMatch(alarm.until()::isAfter);
        boolean ends = findsNothingIn(alarm.since(), alarm.until(), report) && (isJudged || acceptsUnjudged);
        if (ends) {
            topic.write(prefix(config), Map.of(MENDED, alarm.text()));
        }
        return ends;
    }

    /** Like {@link #endIfMended}, for a backlog. All parts must have read its rows. */
    public boolean endIfCovered(TimeWindow backlog, VerifyReport report, boolean acceptsUnjudged) {
        boolean ends = findsNothingIn(backlog.since(), backlog.until(), report)
                && (report.hasSettled(backlog) || acceptsUnjudged);
        if (ends) {
            topic.write(prefix(config), Map.of(COVERED, text(backlog)));
        }
        return ends;
    }

    private static boolean findsNothingIn(Instant since, Instant until, VerifyReport report) {
        return !report.window().since().isAfter(since)
                && !report.window().until().isBefore(until)
                && report.findings().isEmpty()
                && !report.hasPassingGap();
    }

    private static String text(TimeWindow backlog) {
        return backlog.since() + " " + backlog.until();
    }
}
