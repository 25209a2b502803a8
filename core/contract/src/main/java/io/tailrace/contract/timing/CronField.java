package io.tailrace.contract.timing;

import java.time.DayOfWeek;
import java.time.Month;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the lists, ranges, steps and names of one field. Each dialect numbers the weekdays in its own way. */
enum CronField {
    SECOND("second", 0, 59),
    MINUTE("minute", 0, 59),
    HOUR("hour", 0, 23),
    DAY("day of month", 1, 31),
    MONTH("month", 1, 12),
    /** Sunday is 0 or 7, and begins the week. */
    CRONTAB_WEEKDAY("day of week", 0, 6),
    /** Sunday is 0 or 7, and ends the week. */
    SPRING_WEEKDAY("day of week", 1, 7),
    /** Sunday is 1. */
    QUARTZ_WEEKDAY("day of week", 1, 7),
    YEAR("year", 1970, 2199);

    private static final Pattern ITEM =
            Pattern.compile("(?:\\*|(?<from>\\w+)(?:-(?<to>\\w+))?)(?:/(?<step>\\d{1,9}))?");

    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");

    private static final Pattern RANDOM = Pattern.compile("H([(/].*)?|.*~.*");

    private final String label;

    // The range that * stands for.
    private final int first;
    private final int last;

    CronField(String label, int first, int last) {
        this.label = label;
        this.first = first;
        this.last = last;
    }

    BitSet values(String field) {
        BitSet values = new BitSet();
        items(field).forEach(item -> add(item, values));
        return values;
    }

    List<String> items(String field) {
        List<String> items = List.of(field.split(",", -1));
        if (items.contains("")) {
            throw refusal(field, "has a comma too many; write a list such as 1,5");
        }
        return items;
    }

    private void add(String item, BitSet values) {
        if (RANDOM.matcher(item).matches()) {
            throw refusal(item, "asks for a hashed or random value; write a fixed one from " + range());
        }
        if (item.contains("?")) {
            throw refusal(item, "is not valid, because ? can only stand alone in a day field; write *");
        }
        Matcher parts = ITEM.matcher(item);
        if (!parts.matches()) {
            throw refusal(item, "is not valid; write *, a value from " + range() + ", a range a-b or a step */n");
        }
        String start = parts.group("from");
        String end = parts.group("to");
        String step = parts.group("step");
        int from = start == null ? first : value(start);
        int to = start == null || step != null ? Math.max(from, last) : from;
        if (end != null) {
            to = rangeEnd(item, from, value(end));
        }
        int stride = step == null ? 1 : stride(item, Integer.parseInt(step));
        for (int value = from; value <= to; value += stride) {
            values.set(first + Math.floorMod(value - first, size()));
        }
    }

    /** A range such as 22-2 wraps around, so its end is counted on beyond the field's last value. */
    private int rangeEnd(String item, int from, int to) {
        if (this == YEAR && to < from) {
            throw refusal(item, "runs backwards; write the earlier year first");
        }
        if (this == SPRING_WEEKDAY && from == 7 && to == 7) {
            throw refusal(item, "can mean one day or the whole week; write SUN or *");
        }
        return to < from ? to + size() : to;
    }

    private int stride(String item, int step) {
        if (step == 0) {
            throw refusal(item, "has a step of 0; write 1 or more");
        }
        if (step > size()) {
            throw refusal(item, "has a step beyond the field's " + size() + " values; use an interval (every) instead");
        }
        return step;
    }

    /** Parses one number or name. */
    int value(String text) {
        if (NUMBER.matcher(text).matches()) {
            int number = Integer.parseInt(text);
            if (hasTwoSundays() ? number <= 7 : (number >= first && number <= last)) {
                return number;
            }
        } else if (this == MONTH || isWeekday()) {
            for (int number = first; number <= last; number++) {
                String name = this == MONTH
                        ? Month.of(number).name()
                        : weekday(number).name();
                if (text.length() >= 3 && name.startsWith(text)) {
                    return number;
                }
            }
        }
        throw refusal(text, "does not exist; write " + range());
    }

    DayOfWeek weekday(int number) {
        return DayOfWeek.SUNDAY.plus(this == QUARTZ_WEEKDAY ? number - 1L : number);
    }

    IllegalArgumentException refusal(String text, String causeAndFix) {
        return new IllegalArgumentException("the " + label + " '" + text + "' " + causeAndFix);
    }

    private String range() {
        String numbers = hasTwoSundays() ? "0 to 7" : first + " to " + last;
        if (isWeekday()) {
            return numbers + " or SUN to SAT";
        }
        return this == MONTH ? numbers + " or JAN to DEC" : numbers;
    }

    private boolean hasTwoSundays() {
        return this == CRONTAB_WEEKDAY || this == SPRING_WEEKDAY;
    }

    private boolean isWeekday() {
        return hasTwoSundays() || this == QUARTZ_WEEKDAY;
    }

    private int size() {
        return last - first + 1;
    }
}
