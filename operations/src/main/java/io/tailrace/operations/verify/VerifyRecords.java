package io.tailrace.operations.verify;

import io.tailrace.broker.OperationsTopic;
import io.tailrace.contract.config.TailraceConfig;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * What verification keeps about one source in the operations topic, under {@code verify/<source>/}. Each key has one
 * kind of writer, so upkeep and an operator cannot overwrite each other.
 *
 * <table>
 * <caption>Keys</caption>
 * <tr><td>{@code accepted/<id>/<channel>/<verdict>/<copies>}</td><td>the operator who accepted a finding</td></tr>
 * <tr><td>{@code cursor}</td><td>where upkeep's next pass begins</td></tr>
 * <tr><td>{@code alarm}</td><td>the wrong rows that upkeep has found</td></tr>
 * <tr><td>{@code mended}</td><td>the alarm that a later verification no longer confirmed</td></tr>
 * </table>
 */
public final class VerifyRecords {

    /**
     * Wrong rows that upkeep has found.
     *
     * @param since the start of a window that contains them all
     * @param until when the last were found
     * @param missing the most that one pass has found, like {@code doubled}
     */
    public record Alarm(Instant since, Instant until, long missing, long doubled) {

        /** Returns an alarm that covers both. */
        public Alarm plus(Alarm later) {
            return new Alarm(
                    since.isBefore(later.since) ? since : later.since,
                    later.until,
                    Math.max(missing, later.missing),
                    Math.max(doubled, later.doubled));
        }

        private String text() {
            return "%s %s %s %s".formatted(since, until, missing, doubled);
        }
    }

    /** Upkeep's state. Either part is empty if it was never stored, and the alarm also once it is mended. */
    public record State(Optional<Instant> cursor, Optional<Alarm> alarm) {}

    private static final String CURSOR = "cursor";
    private static final String ALARM = "alarm";
    private static final String MENDED = "mended";

    private final TailraceConfig config;
    private final OperationsTopic topic;

    /** @param config restricted to one source */
    public VerifyRecords(TailraceConfig config) {
        this.config = config;
        this.topic = new OperationsTopic(config);
    }

    static String acceptedPrefix(TailraceConfig config) {
        return prefix(config) + "accepted/";
    }

    private static String prefix(TailraceConfig config) {
        return "verify/" + config.source().name() + "/";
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
        Optional<String> alarm =
                Optional.ofNullable(stored.get(ALARM)).filter(text -> !text.equals(stored.get(MENDED)));
        return new State(
                parse(Optional.ofNullable(stored.get(CURSOR)), fields -> Instant.parse(fields[0])),
                parse(
                        alarm,
                        fields -> new Alarm(
                                Instant.parse(fields[0]),
                                Instant.parse(fields[1]),
                                Long.parseLong(fields[2]),
                                Long.parseLong(fields[3]))));
    }

    private static <T> Optional<T> parse(Optional<String> text, Function<String[], T> parser) {
        try {
            return text.map(each -> parser.apply(each.split(" ", -1)));
        } catch (DateTimeException | NumberFormatException | IndexOutOfBoundsException e) {
            return Optional.empty();
        }
    }

    /** Stores the alarm first, so that no crash moves the cursor past rows that were never reported. */
    public void write(State state) {
        Map<String, String> entries = new LinkedHashMap<>();
        state.alarm().ifPresent(alarm -> entries.put(ALARM, alarm.text()));
        state.cursor().ifPresent(cursor -> entries.put(CURSOR, cursor.toString()));
        topic.write(prefix(config), entries);
    }

    /**
     * Ends upkeep's alarm if the report covers its window and has found nothing wrong.
     *
     * @param alarm as it was before the verification began
     * @return whether the alarm was ended
     */
    public boolean endIfMended(Alarm alarm, VerifyReport report) {
        boolean covers = !report.window().since().isAfter(alarm.since())
                && !report.window().until().isBefore(alarm.until());
        if (!covers || !report.findings().isEmpty() || report.hasPassingGap()) {
            return false;
        }
        topic.write(prefix(config), Map.of(MENDED, alarm.text()));
        return true;
    }
}
