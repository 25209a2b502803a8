package io.tailrace.operations;

import io.tailrace.contract.config.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads times as operators type or paste them, and writes them in a form that it reads back in any zone. */
public final class TimeText {

    private static final int MAX_LENGTH = 100;

    private static final Pattern DAY_AND_TIME = pattern("(?:(?<day>.*?[^\\d:].*?)[ T:])??"
            + "(?<hour>\\d{1,2}):(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?"
            + "(?: ?(?<half>[ap]m)\\b)?(?: ?(?<zone>[a-z+-]\\S*))?(?: (?<year>\\d{4}))?");
    private static final Pattern OFFSET = pattern("(?:UTC|GMT)?([+-])(\\d{1,2})((?::?\\d\\d){0,2})");

    /** Has no form such as 01/02/2030, whose day and month depend on the country. */
    private static final List<DateTimeFormatter> DATES = Stream.of(
                    "[EEE ]uuuu-M-d", "uuuu/M/d", "d/MMM/uuuu", "[EEE[,] ]d MMM uuuu", "[EEE ]MMM d[,] uuuu")
            .map(TimeText::formatter)
            .toList();

    private static final DateTimeFormatter MONTH_AND_DAY = formatter("MMM d");
    private static final DateTimeFormatter ZONE_NAME = formatter("z");
    private static final DateTimeFormatter SHOWN = new DateTimeFormatterBuilder()
            .appendPattern("uuuu-MM-dd HH:mm:ss ")
            .appendOffset("+HH:MM:ss", "UTC")
            .toFormatter(Locale.ROOT);

    private static final DateTimeFormatter SHOWN_EXACTLY = new DateTimeFormatterBuilder()
            .appendPattern("uuuu-MM-dd HH:mm:ss.SSS ")
            .appendOffset("+HH:MM:ss", "UTC")
            .toFormatter(Locale.ROOT);

    /** Hours east of UTC. An abbreviation with several meanings, such as CST, is read only in its own zone. */
    private static final Map<String, Integer> ABBREVIATIONS =
            Map.of("Z", 0, "UTC", 0, "GMT", 0, "CET", 1, "CEST", 2, "EET", 2, "EEST", 3, "EST", -5, "EDT", -4);

    private TimeText() {}

    /** Returns, for example, {@code 2030-01-01 09:00:00 +01:00} or {@code 2030-01-01 08:00:00 UTC}. */
    public static String format(Instant instant, ZoneId zone) {
        return SHOWN.format(instant.atZone(zone));
    }

    /** Like {@link #format}, with the milliseconds if there are any. */
    public static String formatExactly(Instant instant, ZoneId zone) {
        return (instant.get(ChronoField.MILLI_OF_SECOND) == 0 ? SHOWN : SHOWN_EXACTLY).format(instant.atZone(zone));
    }

    /**
     * Reads an age, a day, a time of day, or a timestamp from PostgreSQL or a log. A time without a day is the most
     * recent one. A time that occurs twice, because the clocks go back, is the earlier one.
     *
     * @param zone the operator's zone, for a text that names none. The date {@code 2030-01-01} alone is always at 00:00
     *     UTC, because scripts rely on that.
     * @throws IllegalArgumentException with a message for the operator
     */
    public static Instant parse(String typed, Instant now, ZoneId zone) {
        if (typed.length() > MAX_LENGTH) {
            throw notATime(typed.substring(0, MAX_LENGTH) + "…");
        }
        String text = typed.replaceAll("[\\s\\h]+", " ").strip().replaceAll("^\\[(.*)]$", "$1");
        if (text.isEmpty()) {
            throw notATime(typed);
        }
        return attempt(() -> ZonedDateTime.parse(text.replace(' ', 'T')).toInstant())
                .or(() -> attempt(() -> LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC)))
                .or(() -> attempt(() -> read(text, now, zone)))
                // Kafka takes milliseconds, and their number must fit a long.
                .filter(time -> attempt(time::toEpochMilli).isPresent())
                .orElseThrow(() -> notATime(typed));
    }

    /** Whether the text is an age such as {@code 2h} or {@code now}, which means the same in every zone. */
    public static boolean isAge(String text) {
        return text.length() <= MAX_LENGTH && age(text).isPresent();
    }

    private static Instant read(String text, Instant now, ZoneId zone) {
        if (isAge(text)) {
            return now.minus(age(text).orElseThrow());
        }
        if (text.matches("\\d{10}|\\d{13}")) {
            return Instant.ofEpochMilli(Long.parseLong(text) * (text.length() == 10 ? 1_000 : 1));
        }
        Matcher parts = DAY_AND_TIME.matcher(text);
        return parts.matches()
                ? dayAndTime(parts, now, zone)
                : day(text, LocalDate.ofInstant(now, zone)).atStartOfDay(zone).toInstant();
    }

    /** Refuses fractions of a second, because {@code --until 5ms} is more likely a slip for five minutes. */
    private static Optional<Duration> age(String text) {
        return text.equalsIgnoreCase("now")
                ? Optional.of(Duration.ZERO)
                : Durations.tryParse(text.replaceFirst("(?i)ago$", "").strip()).filter(age -> age.toMillisPart() == 0);
    }

    private static Instant dayAndTime(Matcher parts, Instant now, ZoneId own) {
        LocalTime time = timeOfDay(parts);
        // The program date prints the year last.
        String day = (part(parts, "day", "") + " " + part(parts, "year", "")).strip();
        String zoneName = part(parts, "zone", "");
        ZoneId zone = zoneName.isEmpty()
                ? own
                : zone(zoneName, day(day, LocalDate.ofInstant(now, own)).atTime(time), own);
        LocalDateTime local = day(day, LocalDate.ofInstant(now, zone)).atTime(time);
        boolean wasYesterday = day.isEmpty() && local.atZone(zone).toInstant().isAfter(now);
        return local.minusDays(wasYesterday ? 1 : 0).atZone(zone).toInstant();
    }

    private static LocalTime timeOfDay(Matcher parts) {
        int hour = Integer.parseInt(parts.group("hour"));
        String half = part(parts, "half", "");
        if (!half.isEmpty()) {
            if (hour < 1 || hour > 12) {
                throw new DateTimeException("not an hour of the morning or afternoon");
            }
            hour = hour % 12 + (half.equalsIgnoreCase("pm") ? 12 : 0);
        }
        return LocalTime.of(
                hour,
                Integer.parseInt(parts.group("minute")),
                Integer.parseInt(part(parts, "second", "0")),
                Integer.parseInt((part(parts, "fraction", "") + "000000000").substring(0, 9)));
    }

    private static LocalDate day(String text, LocalDate today) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "", "today" -> today;
            case "yesterday" -> today.minusDays(1);
            case "tomorrow" -> today.plusDays(1);
            default ->
                DATES.stream()
                        .flatMap(form -> attempt(() -> LocalDate.parse(text, form)).stream())
                        .findFirst()
                        .orElseGet(() -> mostRecent(MonthDay.parse(text, MONTH_AND_DAY), today));
        };
    }

    private static LocalDate mostRecent(MonthDay day, LocalDate today) {
        int year = today.getYear() - (day.isAfter(MonthDay.from(today)) ? 1 : 0);
        return LocalDate.of(year, day.getMonth(), day.getDayOfMonth());
    }

    private static ZoneId zone(String name, LocalDateTime at, ZoneId own) {
        Matcher offset = OFFSET.matcher(name);
        if (offset.matches()) {
            String padding = offset.group(2).length() == 1 ? "0" : "";
            return ZoneOffset.of(offset.group(1) + padding + offset.group(2) + offset.group(3));
        }
        if (name.contains("/")) {
            return ZoneId.of(name);
        }
        return Stream.of(at.atZone(own), at.atZone(own).withLaterOffsetAtOverlap())
                .filter(time -> ZONE_NAME.format(time).equalsIgnoreCase(name))
                .map(ZonedDateTime::getOffset)
                .findFirst()
                .or(() -> Optional.ofNullable(ABBREVIATIONS.get(name.toUpperCase(Locale.ROOT)))
                        .map(ZoneOffset::ofHours))
                .orElseThrow(() -> new IllegalArgumentException(
                        "the zone '%s' is unknown or ambiguous: write an offset (-06:00) or a region (America/Chicago)"
                                .formatted(name)));
    }

    private static String part(Matcher parts, String name, String whenAbsent) {
        return Objects.requireNonNullElse(parts.group(name), whenAbsent);
    }

    private static <T> Optional<T> attempt(Supplier<T> form) {
        try {
            return Optional.of(form.get());
        } catch (DateTimeException | ArithmeticException anotherForm) {
            return Optional.empty();
        }
    }

    private static IllegalArgumentException notATime(String text) {
        return new IllegalArgumentException(
                "'%s' is not a time: write an age (1h30m), 02:00, yesterday or 2030-01-31 02:00".formatted(text));
    }

    private static Pattern pattern(String regex) {
        return Pattern.compile(regex, Pattern.CASE_INSENSITIVE);
    }

    private static DateTimeFormatter formatter(String pattern) {
        return new DateTimeFormatterBuilder()
                .parseCaseInsensitive()
                .appendPattern(pattern)
                .toFormatter(Locale.US)
                .withResolverStyle(ResolverStyle.STRICT);
    }
}
