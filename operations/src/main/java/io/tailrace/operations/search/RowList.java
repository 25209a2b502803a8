package io.tailrace.operations.search;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TimeWindow;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One page of the events and commands in the tables, finished or not, newest first.
 *
 * @param window the time that was searched
 * @param note what the window does not include
 * @param next the cursor for the following page; empty on the last
 * @param gaps what could not be read, and why
 */
public record RowList(
        List<ListedRow> rows, TimeWindow window, Optional<String> note, Optional<String> next, List<String> gaps) {

    public static final List<String> KINDS = List.of(Topics.EVENTS, Topics.COMMANDS);
    public static final List<String> STATUSES = List.of("pending", "completed", "dead", "cancelled");

    private static final Pattern CURSOR =
            Pattern.compile("([0-9]{1,15})_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})");

    /**
     * Selects rows. All given parts must match.
     *
     * @param kind one of {@link #KINDS}
     * @param name in which {@code *} stands for any text
     * @param status one of {@link #STATUSES}, which only commands have
     * @param after the cursor that the previous page gave
     */
    public record Filter(
            Optional<String> kind,
            Optional<String> name,
            Optional<String> tenant,
            Optional<String> key,
            Optional<String> status,
            Optional<String> after) {

        /** @throws IllegalArgumentException with a message for the operator */
        public Filter {
            kind = kind.map(given -> choose("kind", given, KINDS));
            status = status.map(given -> choose("status", given, STATUSES));
            if (status.isPresent() && kind.equals(Optional.of(Topics.EVENTS))) {
                throw new IllegalArgumentException("Only commands have a status. List the events without one.");
            }
            if (!after.stream().allMatch(CURSOR.asMatchPredicate())) {
                throw new IllegalArgumentException(
                        "This cursor is not from a previous page. Start again without a cursor.");
            }
        }

        private static String choose(String what, String given, List<String> choices) {
            return choices.stream()
                    .filter(choice -> choice.equalsIgnoreCase(given) || choice.equalsIgnoreCase(given + "s"))
                    .findAny()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "The %s must be one of: %s.".formatted(what, String.join(", ", choices))));
        }

        Condition condition() {
            return Stream.of(
                            name.map(text -> Condition.of("name LIKE ?", new NamePattern(text).like())),
                            tenant.map(text -> Condition.spelled("tenant_id", text)),
                            key.map(text -> Condition.spelled("ordering_key", text)),
                            status.map(text -> Condition.of("status = ?", text.toUpperCase(Locale.ROOT))),
                            cursor().map(parts -> Condition.of(
                                    "(written, id) < (?::bigint, ?::uuid)", parts.group(1), parts.group(2))))
                    .flatMap(Optional::stream)
                    .reduce(Condition.ANY, Condition::and);
        }

        /** Spares a later page the part of the window that the earlier ones have read. */
        TimeWindow rest(TimeWindow window) {
            return cursor().map(parts -> Instant.ofEpochMilli(Long.parseLong(parts.group(1))))
                    .filter(window::contains)
                    .map(last -> new TimeWindow(window.since(), last.plusMillis(1)))
                    .orElse(window);
        }

        private Optional<Matcher> cursor() {
            return after.map(CURSOR::matcher).filter(Matcher::matches);
        }
    }

    /** Says what an empty list means. */
    public String whenEmpty() {
        return gaps.isEmpty() ? "No row matches." : "The search could not look everywhere, so such rows may exist.";
    }

    /** Says in sentences how far back the search looked. */
    public String describe(ZoneId zone) {
        return "Searched the tables for rows written %s.%s"
                .formatted(
                        Story.Coverage.span(window, zone, false),
                        note.map(" "::concat).orElse(""));
    }

    /** @param found one row more than the limit, if there is a further page */
    static RowList of(List<ListedRow> found, int limit, TimeWindow window, Optional<String> note, List<String> gaps) {
        if (found.size() <= limit) {
            return new RowList(found, window, note, Optional.empty(), gaps);
        }
        ListedRow last = found.get(limit - 1);
        return new RowList(
                found.subList(0, limit),
                window,
                note,
                Optional.of(last.writtenAt().toEpochMilli() + "_" + last.id()),
                gaps);
    }
}
