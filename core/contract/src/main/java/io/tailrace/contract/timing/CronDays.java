package io.tailrace.contract.timing;

import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the two day fields, with {@code L}, {@code W} and {@code #}, and refuses what the dialects disagree on. */
final class CronDays {

    private static final Set<String> ANY = Set.of("*", "?", "*/1");

    private static final Pattern FROM_END = Pattern.compile("L(?:-(\\d{1,9}))?W?");

    private static final Pattern NEAREST = Pattern.compile("(\\d+)W");

    private static final Pattern LAST_WEEKDAY = Pattern.compile("(\\w+)L");

    private static final Pattern NTH_WEEKDAY = Pattern.compile("(\\w+)#([1-5])");

    /** A weekday's number or a step, but not the count after {@code #}. */
    private static final Pattern NUMBERED = Pattern.compile("(?<![#\\d])\\d");

    private CronDays() {}

    static Predicate<LocalDate> parse(String ofMonth, String ofWeek, int fieldCount) {
        if (ANY.contains(ofWeek)) {
            return anyOf(CronField.DAY.items(ANY.contains(ofMonth) ? "*" : ofMonth), CronDays::dayOfMonth);
        }
        CronField field = switch (fieldCount) {
            case 5 -> CronField.CRONTAB_WEEKDAY;
            case 6 -> CronField.SPRING_WEEKDAY;
            default -> CronField.QUARTZ_WEEKDAY;
        };
        Predicate<LocalDate> weekdays = anyOf(field.items(ofWeek), item -> dayOfWeek(field, item));
        if (!ANY.contains(ofMonth)) {
            throw CronField.DAY.refusal(
                    ofMonth,
                    "and the day of week '" + ofWeek
                            + "' are both restricted: crontab runs when one matches, Spring only when both do;"
                            + " declare a schedule for each, or write * and MON#1 for a month's first Monday");
        }
        if (fieldCount == 6 && ofMonth.equals("?") && NUMBERED.matcher(ofWeek).find()) {
            throw field.refusal(
                    ofWeek,
                    "is ambiguous, because 1 is SUN in Quartz and MON in Spring;"
                            + " write names instead of numbers and steps, as in MON-FRI, FRI#2 or FRIL");
        }
        return weekdays;
    }

    private static Predicate<LocalDate> anyOf(List<String> items, Function<String, Predicate<LocalDate>> parser) {
        return items.stream().map(parser).reduce(Predicate::or).orElseThrow();
    }

    private static Predicate<LocalDate> dayOfMonth(String item) {
        Matcher fromEnd = FROM_END.matcher(item);
        if (fromEnd.matches()) {
            String offset = fromEnd.group(1);
            int before = offset == null ? 0 : Integer.parseInt(offset);
            if (before > 30) {
                throw CronField.DAY.refusal(item, "lies before the month; write L-30 at most");
            }
            if (item.endsWith("W")) {
                return date -> isNearestWorkday(date, date.lengthOfMonth() - before);
            }
            return date -> date.getDayOfMonth() == date.lengthOfMonth() - before;
        }
        Matcher nearest = NEAREST.matcher(item);
        if (nearest.matches()) {
            int day = CronField.DAY.value(nearest.group(1));
            return date -> isNearestWorkday(date, day);
        }
        BitSet days = CronField.DAY.values(item);
        return date -> days.get(date.getDayOfMonth());
    }

    /** The nearest day from Monday to Friday never lies in another month. */
    private static boolean isNearestWorkday(LocalDate date, int day) {
        if (day < 1 || day > date.lengthOfMonth()) {
            return false;
        }
        int nearest = switch (date.withDayOfMonth(day).getDayOfWeek()) {
            case SATURDAY -> day == 1 ? day + 2 : day - 1;
            case SUNDAY -> day == date.lengthOfMonth() ? day - 2 : day + 1;
            default -> day;
        };
        return date.getDayOfMonth() == nearest;
    }

    private static Predicate<LocalDate> dayOfWeek(CronField field, String item) {
        if (item.equals("L")) {
            throw field.refusal(item, "names no day; write SAT for every Saturday, or FRIL for a month's last Friday");
        }
        Matcher last = LAST_WEEKDAY.matcher(item);
        if (last.matches()) {
            DayOfWeek day = field.weekday(field.value(last.group(1)));
            return date -> date.getDayOfWeek() == day && date.getDayOfMonth() + 7 > date.lengthOfMonth();
        }
        Matcher nth = NTH_WEEKDAY.matcher(item);
        if (nth.matches()) {
            DayOfWeek day = field.weekday(field.value(nth.group(1)));
            int week = Integer.parseInt(nth.group(2));
            return date -> date.getDayOfWeek() == day && (date.getDayOfMonth() + 6) / 7 == week;
        }
        if (item.contains("#")) {
            throw field.refusal(item, "is not valid; write one day before # and 1 to 5 after it, such as MON#2");
        }
        List<DayOfWeek> days =
                field.values(item).stream().mapToObj(field::weekday).toList();
        return date -> days.contains(date.getDayOfWeek());
    }
}
