package io.tailrace.formats.avro;

import io.tailrace.formats.avro.Decoding.UnreadableException;
import io.tailrace.formats.schema.Numbers;
import io.tailrace.formats.schema.Spellings;
import io.tailrace.formats.schema.Times;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The logical types of dates, times and durations, which are strings in JSON. A number counts the type's units, as
 * in Avro, but is refused where it may count others, because seconds would silently become a day in 1970.
 */
final class Moments {

    private static final long SECONDS_PER_DAY = 86_400;
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    /** Reaches the year 2243, and excludes a date such as 20260131. */
    private static final long MAX_DAYS = 100_000;

    private static final Pattern BELOW_MILLISECONDS = Pattern.compile("(?<=\\.\\d{3})\\d+");
    private static final long MAX_UNSIGNED_INT = 0xffff_ffffL;

    private static final Pattern ISO_DURATION = Pattern.compile("""
            P (?=.) ((?<years>\\d{1,10})Y)? ((?<months>\\d{1,10})M)? ((?<weeks>\\d{1,10})W)? ((?<days>\\d{1,10})D)?
            (T (?=.) ((?<hours>\\d{1,10})H)? ((?<minutes>\\d{1,10})M)?
               ((?<seconds>\\d{1,10}) (\\.(?<millis>\\d{1,3})0{0,6})? S)?)?
            """, Pattern.COMMENTS);

    static final Scalar DATE = Scalar.converted(
                    "a date such as 2026-01-31",
                    (value, out) -> {
                        LocalDate date = Times.date(value.textValue());
                        return date != null && write(OptionalLong.of(date.toEpochDay()), out);
                    },
                    in -> in.json()
                            .writeString(LocalDate.ofEpochDay(in.readInt()).toString()))
            .orElse((value, out) -> {
                OptionalLong days = Numbers.toLong(value);
                return days.orElse(0) > -MAX_DAYS && days.orElse(0) < MAX_DAYS && write(days, out);
            });

    static final Scalar DURATION = Scalar.converted(
                    "a duration such as P1M2DT3.004S, in whole milliseconds",
                    (value, out) -> writeDuration(value.textValue(), out),
                    Moments::readDuration)
            .orElse((value, out) -> {
                String text = value.isNumber() && Spellings.isSeconds(value.decimalValue())
                        ? "PT" + value.decimalValue().stripTrailingZeros().toPlainString() + "S"
                        : Spellings.isoDuration(value.asText());
                return writeDuration(
                        out.rounds() ? BELOW_MILLISECONDS.matcher(text).replaceFirst("") : text, out);
            });

    /** The resolution of a time. */
    enum Unit {
        MILLISECONDS(1_000, 3),
        MICROSECONDS(1_000_000, 6),
        NANOSECONDS(NANOS_PER_SECOND, 9);

        private final long perSecond;
        private final int digits;

        Unit(long perSecond, int digits) {
            this.perSecond = perSecond;
            this.digits = digits;
        }

        private String expectation(String example) {
            return example + ", with at most " + digits + " digits after the point";
        }

        private Instant instant(long units) {
            return Instant.ofEpochSecond(
                    Math.floorDiv(units, perSecond), Math.floorMod(units, perSecond) * (NANOS_PER_SECOND / perSecond));
        }

        private OptionalLong count(Instant instant) {
            return Times.toUnits(instant.getEpochSecond(), instant.getNano(), perSecond);
        }

        /** Rounds down, as Avro's library does, so that a time never moves into the next day. */
        private boolean writeInstant(@Nullable Instant instant, Encoding out) {
            if (instant == null) {
                return false;
            }
            int excess = out.rounds() ? (int) (instant.getNano() % (NANOS_PER_SECOND / perSecond)) : 0;
            return write(Times.toUnits(instant.getEpochSecond(), instant.getNano() - excess, perSecond), out);
        }

        private boolean writeLocal(@Nullable LocalDateTime local, Encoding out) {
            return local != null && writeInstant(local.toInstant(ZoneOffset.UTC), out);
        }

        private boolean writeCount(BigDecimal units, Encoding out) {
            return (out.rounds()
                            || Spellings.isSeconds(units)
                            || units.stripTrailingZeros().scale() <= 0)
                    && writeInstant(Spellings.sinceEpoch(units, digits), out);
        }
    }

    private Moments() {}

    static Scalar time(Unit unit) {
        return Scalar.converted(
                        unit.expectation("a time such as 12:00:00"),
                        (value, out) -> {
                            LocalTime time = Times.time(value.textValue());
                            return time != null
                                    && write(
                                            unit.count(
                                                    LocalDate.EPOCH.atTime(time).toInstant(ZoneOffset.UTC)),
                                            out);
                        },
                        in -> {
                            long units = in.readLong();
                            if (units < 0 || units >= SECONDS_PER_DAY * unit.perSecond) {
                                throw new UnreadableException("has a time outside the day");
                            }
                            LocalTime time = LocalTime.ofInstant(unit.instant(units), ZoneOffset.UTC);
                            in.json().writeString(DateTimeFormatter.ISO_LOCAL_TIME.format(time));
                        })
                .orElse((value, out) -> {
                    LocalTime time = Spellings.time(value.asText());
                    return time != null && unit.writeLocal(LocalDate.EPOCH.atTime(time), out);
                });
    }

    static Scalar timestamp(Unit unit) {
        return Scalar.converted(
                        unit.expectation("a timestamp such as 2026-01-31T12:00:00Z"),
                        (value, out) -> {
                            Instant instant = Times.instant(value.textValue());
                            return instant != null && write(unit.count(instant), out);
                        },
                        in -> in.json().writeString(unit.instant(in.readLong()).toString()))
                .orElse((value, out) -> value.isNumber()
                        ? unit.writeCount(value.decimalValue(), out)
                        : unit.writeInstant(Spellings.instant(value.textValue()), out));
    }

    static Scalar localTimestamp(Unit unit) {
        return Scalar.converted(
                        unit.expectation("a timestamp without a zone such as 2026-01-31T12:00:00"),
                        (value, out) -> {
                            LocalDateTime local = Times.localDateTime(value.textValue());
                            return local != null && write(unit.count(local.toInstant(ZoneOffset.UTC)), out);
                        },
                        in -> {
                            LocalDateTime local = LocalDateTime.ofInstant(unit.instant(in.readLong()), ZoneOffset.UTC);
                            in.json().writeString(DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(local));
                        })
                .orElse((value, out) -> value.isNumber()
                        ? unit.writeCount(value.decimalValue(), out)
                        : unit.writeLocal(Spellings.localDateTime(value.textValue()), out));
    }

    private static boolean write(OptionalLong units, Encoding out) {
        if (units.isPresent()) {
            out.writeLong(units.getAsLong());
        }
        return units.isPresent();
    }

    private static boolean writeDuration(String text, Encoding out) {
        Matcher parts = ISO_DURATION.matcher(text);
        if (!parts.matches()) {
            return false;
        }
        String fraction = parts.group("millis");
        long months = 12 * part(parts, "years") + part(parts, "months");
        long days = 7 * part(parts, "weeks") + part(parts, "days");
        long seconds = 60 * (60 * part(parts, "hours") + part(parts, "minutes")) + part(parts, "seconds");
        long millis = 1_000 * seconds + (fraction == null ? 0 : Long.parseLong((fraction + "00").substring(0, 3)));
        out.writeFixed(ByteBuffer.allocate(3 * Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt((int) months)
                .putInt((int) days)
                .putInt((int) millis)
                .array());
        return Math.max(months, Math.max(days, millis)) <= MAX_UNSIGNED_INT;
    }

    private static long part(Matcher parts, String name) {
        String digits = parts.group(name);
        return digits == null ? 0 : Long.parseLong(digits);
    }

    private static void readDuration(Decoding in) throws IOException {
        long months = in.readLittleEndian(Integer.BYTES);
        long days = in.readLittleEndian(Integer.BYTES);
        long millis = in.readLittleEndian(Integer.BYTES);
        // Without months, java.time.Duration can read the text; without a time, java.time.Period can.
        String text = (months == 0 ? "" : months + "M")
                + (days == 0 && months + millis > 0 ? "" : days + "D")
                + (millis == 0
                        ? ""
                        : "T"
                                + BigDecimal.valueOf(millis, 3)
                                        .stripTrailingZeros()
                                        .toPlainString() + "S");
        in.json().writeString("P" + text);
    }
}
