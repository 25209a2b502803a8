package io.tailrace.contract.timing;

import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The local dates and times that the fields of a cron expression match. It knows no zone. Immutable. */
final class CronPattern {

    /** The rarest dates, such as a fifth Monday in February, are at most 40 years apart. */
    private static final int SEARCHED_YEARS = 40;

    private final BitSet seconds;
    private final BitSet minutes;
    private final BitSet hours;
    private final BitSet months;
    private final Predicate<LocalDate> days;

    /** Null for every year. */
    private final @Nullable BitSet years;

    /** Parses five, six or seven fields. */
    CronPattern(List<String> fields) {
        int minute = fields.size() == 5 ? 0 : 1;
        seconds = CronField.SECOND.values(minute == 0 ? "0" : fields.get(0));
        minutes = CronField.MINUTE.values(fields.get(minute));
        hours = CronField.HOUR.values(fields.get(minute + 1));
        months = CronField.MONTH.values(fields.get(minute + 3));
        days = CronDays.parse(fields.get(minute + 2), fields.get(minute + 4), fields.size());
        years = fields.size() == 7 && !fields.get(6).equals("*") ? CronField.YEAR.values(fields.get(6)) : null;
        if (firstDate(LocalDate.EPOCH).isEmpty()) {
            throw new IllegalArgumentException(
                    "the expression never matches, because none of its months has such a day;"
                            + " change the date, or write L for the last day of a month");
        }
    }

    boolean matchesEveryHour() {
        return hours.cardinality() == 24;
    }

    /** Returns the first match at or after a whole second. */
    Optional<LocalDateTime> firstFrom(LocalDateTime from) {
        LocalDate today = from.toLocalDate();
        Optional<LocalTime> time =
                matchesMonth(today) && days.test(today) ? firstTime(from.toLocalTime()) : Optional.empty();
        if (time.isPresent()) {
            return Optional.of(today.atTime(time.get()));
        }
        return firstDate(today.plusDays(1))
                .map(date -> date.atTime(hours.nextSetBit(0), minutes.nextSetBit(0), seconds.nextSetBit(0)));
    }

    private Optional<LocalDate> firstDate(LocalDate from) {
        int lastYear = years == null ? from.getYear() + SEARCHED_YEARS : years.length() - 1;
        LocalDate date = from;
        while (date.getYear() <= lastYear) {
            if (!matchesMonth(date)) {
                date = date.withDayOfMonth(1).plusMonths(1);
            } else if (days.test(date)) {
                return Optional.of(date);
            } else {
                date = date.plusDays(1);
            }
        }
        return Optional.empty();
    }

    private boolean matchesMonth(LocalDate date) {
        return months.get(date.getMonthValue()) && (years == null || years.get(date.getYear()));
    }

    private Optional<LocalTime> firstTime(LocalTime from) {
        if (hours.get(from.getHour())) {
            int second = seconds.nextSetBit(from.getSecond());
            if (second >= 0 && minutes.get(from.getMinute())) {
                return Optional.of(from.withSecond(second));
            }
            int minute = minutes.nextSetBit(from.getMinute() + 1);
            if (minute >= 0) {
                return Optional.of(LocalTime.of(from.getHour(), minute, seconds.nextSetBit(0)));
            }
        }
        int hour = hours.nextSetBit(from.getHour() + 1);
        return hour < 0
                ? Optional.empty()
                : Optional.of(LocalTime.of(hour, minutes.nextSetBit(0), seconds.nextSetBit(0)));
    }
}
