package io.tailrace.operations.work;

import io.tailrace.contract.Plural;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The runs of a command or inbox row that have ended. Unlike its attempts, they include the runs that used no attempt, and
 * those before a replay. A run that a stop or a conflict has cut short counts only if it was external. Immutable.
 *
 * @param failed the runs that used an attempt
 * @param unavailable the runs that used none, because a dependency or a privilege was missing, or a call was cut short
 * @param latest at most the last twenty that did not succeed, and then the successful one; oldest first
 */
public record Runs(long failed, long unavailable, long snoozed, List<Run> latest) {

    public static final Runs NONE = new Runs(0, 0, 0, List.of());

    /**
     * Selects the text for {@link #parse} from the row {@code c} and its entry {@code l} of the table {@code run_log}:
     * the counts and the runs, and then the row's first and last failure, if it has failed.
     */
    static final String TEXT = """
            concat_ws(';',
                concat_ws(' ', l.failed, l.unavailable, l.snoozed, (
                    SELECT string_agg(ending || ' ' || ceil(extract(epoch FROM at) * 1000)::bigint, ' ' ORDER BY n)
                    FROM unnest(l.endings, l.ended_at) WITH ORDINALITY AS run (ending, at, n))),
                CASE WHEN isfinite(c.first_failed_at) THEN ceil(extract(epoch FROM c.first_failed_at) * 1000)::bigint END,
                CASE WHEN isfinite(c.failed_at) THEN ceil(extract(epoch FROM c.failed_at) * 1000)::bigint END)""";

    /** A stamp reads the clock for the log, and again for the row. Times that are this close are of one run. */
    private static final Duration ONE_STAMP = Duration.ofMillis(100);

    private record End(Instant at, Ending ending) {

        boolean isFailureAt(Instant time) {
            return ending == Ending.FAILED && Duration.between(at, time).abs().compareTo(ONE_STAMP) <= 0;
        }
    }

    public enum Ending {
        FAILED("failed"),
        UNAVAILABLE("failed without using an attempt"),
        SNOOZED("snoozed"),
        COMPLETED("succeeded");

        private final String description;

        Ending(String description) {
            this.description = description;
        }

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** @param number counts from 1 */
    public record Run(long number, Instant endedAt, Ending ending) {

        /** Such as "Run 3 snoozed". */
        public String text() {
            return "Run " + number + " " + ending.description;
        }
    }

    /** For a row of which only the attempts are known. */
    public static Runs ofAttempts(int attempts) {
        return new Runs(attempts, 0, 0, List.of());
    }

    /**
     * @param stored the value of {@link StateSql#runs}
     * @param attempts the row's own count. It also has the failures that the log lacks: crashes, the run that ends in a
     *     cancellation, and those from before the migration.
     * @param completedAt empty unless the row has succeeded
     */
    public static Runs parse(@Nullable String stored, int attempts, Optional<Instant> completedAt) {
        String[] parts = (stored == null ? "0 0 0" : stored).split(";", -1);
        List<String> words = List.of(parts[0].split(" "));
        long logged = Long.parseLong(words.get(0));
        long failed = Math.max(attempts, logged);
        long unavailable = Long.parseLong(words.get(1));
        long snoozed = Long.parseLong(words.get(2));
        long ended = failed + unavailable + snoozed;
        List<End> ends = new ArrayList<>();
        for (int i = 3; i < words.size(); i += 2) {
            ends.add(new End(time(words.get(i + 1)), Ending.valueOf(words.get(i).toUpperCase(Locale.ROOT))));
        }
        List<Run> latest = parts.length == 3 && failed > logged && !ends.isEmpty()
                ? numberAroundUnlogged(ends, ended, failed - logged, time(parts[1]), time(parts[2]))
                : number(ends, ended);
        Stream<Run> success = completedAt.stream().map(at -> new Run(ended + 1, at, Ending.COMPLETED));
        return new Runs(
                failed,
                unavailable,
                snoozed,
                Stream.concat(latest.stream(), success).toList());
    }

    /** Numbers runs that follow each other, and of which the last has the given number. */
    private static List<Run> number(List<End> ends, long last) {
        return IntStream.range(0, ends.size())
                .mapToObj(i -> new Run(last + 1 - ends.size() + i, ends.get(i).at, ends.get(i).ending))
                .toList();
    }

    /**
     * Places the failures that the log lacks by the times of the row's first and last failure. Those that were neither
     * have no time, and count as having come just before the last.
     */
    private static List<Run> numberAroundUnlogged(
            List<End> logged, long ended, long unlogged, Instant firstFailure, Instant lastFailure) {
        List<End> ends = new ArrayList<>(logged);
        long untimed = unlogged;
        if (lastFailure.isAfter(ends.getFirst().at) && ends.stream().noneMatch(end -> end.isFailureAt(lastFailure))) {
            ends.add(new End(lastFailure, Ending.FAILED));
            ends.sort(Comparator.comparing(End::at));
            untimed--;
        }
        int gap = firstFailure.plus(ONE_STAMP).isBefore(ends.getFirst().at)
                ? 0
                : Math.max(0, ends.stream().map(End::ending).toList().lastIndexOf(Ending.FAILED));
        List<End> later = ends.subList(gap, ends.size());
        return Stream.concat(
                        number(ends.subList(0, gap), ended - later.size() - untimed).stream(),
                        number(later, ended).stream())
                .toList();
    }

    private static Instant time(String epochMillis) {
        return Instant.ofEpochMilli(Long.parseLong(epochMillis));
    }

    /** All runs that have ended, including the successful one. */
    public long count() {
        return failed + unavailable + snoozed + (lastEndedAs(Ending.COMPLETED) ? 1 : 0);
    }

    /** Whether the handler has last asked to be called again, which is no failure. */
    public boolean isSnoozing() {
        return lastEndedAs(Ending.SNOOZED);
    }

    /** Whether the last run has failed, with or without using an attempt. */
    public boolean isFailing() {
        return lastEndedAs(Ending.FAILED) || lastEndedAs(Ending.UNAVAILABLE);
    }

    /** Whether the last run has failed, and the same failure will never make the row a dead letter. */
    public boolean usesNoAttempts() {
        return lastEndedAs(Ending.UNAVAILABLE);
    }

    /** Lists the runs that did not succeed, such as "2 failed attempts and 5 snoozes"; empty if there is none. */
    public String summary() {
        List<String> parts = Stream.of(
                        failed == 0 ? "" : Plural.of(failed, "failed attempt"),
                        unavailable == 0 ? "" : Plural.of(unavailable, "failed run") + " that used no attempt",
                        snoozed == 0 ? "" : Plural.of(snoozed, "snooze"))
                .filter(part -> !part.isEmpty())
                .toList();
        return parts.size() < 3
                ? String.join(" and ", parts)
                : parts.get(0) + ", " + parts.get(1) + " and " + parts.get(2);
    }

    private boolean lastEndedAs(Ending ending) {
        return !latest.isEmpty() && latest.getLast().ending() == ending;
    }
}
