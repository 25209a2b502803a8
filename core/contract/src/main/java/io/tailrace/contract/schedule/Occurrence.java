package io.tailrace.contract.schedule;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * One run of a schedule, as the headers of its command state it. Any writer of commands can set those headers.
 *
 * @param schedule the schedule's name
 * @param dueAt the instant for which it runs, however late; the same in each attempt
 * @param manual whether an operator started it, in which case {@code dueAt} is the time of that request
 */
public record Occurrence(String schedule, Instant dueAt, boolean manual) {

    /** The header with the schedule's name. */
    public static final String SCHEDULE = "tailrace.schedule";

    private static final String DUE_AT = "tailrace.occurrence";
    private static final String MANUAL = "tailrace.manual";

    /** Returns empty if the headers are absent or malformed. */
    public static Optional<Occurrence> from(Map<String, String> headers) {
        String schedule = headers.get(SCHEDULE);
        String dueAt = headers.get(DUE_AT);
        if (schedule == null || dueAt == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(new Occurrence(schedule, Instant.parse(dueAt), "true".equals(headers.get(MANUAL))));
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }

    /** Returns the headers that {@link #from} reads. */
    public Map<String, String> headers() {
        return manual
                ? Map.of(SCHEDULE, schedule, DUE_AT, dueAt.toString(), MANUAL, "true")
                : Map.of(SCHEDULE, schedule, DUE_AT, dueAt.toString());
    }
}
