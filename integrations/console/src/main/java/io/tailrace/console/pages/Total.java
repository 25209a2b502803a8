package io.tailrace.console.pages;

import io.tailrace.console.web.Ui;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.status.Reading;
import io.tailrace.operations.work.PendingCommands.NameCounts;
import io.tailrace.operations.work.PendingCommands.Scan;
import java.util.List;
import java.util.function.Function;

/**
 * A count over several channels or sources, some of which may not have been read, or only in part.
 *
 * @param isExact false if the value is only a lower bound
 */
record Total(long value, boolean isExact) {

    private static final Total UNKNOWN = new Total(0, false);

    static Total exact(long value) {
        return new Total(value, true);
    }

    static <T> Total of(List<Reading<T>> readings, Function<T, Total> count) {
        return readings.stream()
                .map(reading -> reading.value().map(count).orElse(UNKNOWN))
                .reduce(exact(0), (one, other) -> new Total(one.value + other.value, one.isExact && other.isExact));
    }

    static Total ofCommands(Scan<NameCounts> scan, List<RowState> states) {
        return new Total(
                scan.items().stream()
                        .flatMapToLong(name -> states.stream().mapToLong(name.counts()::count))
                        .sum(),
                scan.isComplete());
    }

    static Total ofDeadLetters(DeadLetterSummary letters) {
        return new Total(letters.count(), letters.isComplete());
    }

    boolean isUnknown() {
        return equals(UNKNOWN);
    }

    /** Returns, for example, {@code 1,200}, {@code 1,200+} for a lower bound, or {@code ?} instead of a doubtful zero. */
    String text() {
        return isUnknown() ? "?" : Ui.number(value) + (isExact ? "" : "+");
    }

    /** Like {@link #text}, but rounds a large number down, as to {@code 12k}, so that it fits a tab. */
    String shortText() {
        if (value < 10_000) {
            return text();
        }
        return (value < 10_000_000 ? Ui.number(value / 1_000) + "k" : Ui.number(value / 1_000_000) + "M")
                + (isExact ? "" : "+");
    }
}
