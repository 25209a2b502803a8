package io.tailrace.cli.verbs;

import io.tailrace.cli.output.UsageError;
import io.tailrace.operations.TimeWindow;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --since} and {@code --until} options, which select a time window. */
final class TimeWindowOptions {

    private static final Pattern AGE = Pattern.compile("([0-9]{1,5})([smhd])");

    @Option(
            names = "--since",
            paramLabel = "<time>",
            converter = TimeConverter.class,
            description =
                    "At or after an instant (2030-01-01T09:00:00+01:00), a date (2030-01-01, at 00:00 UTC) or an age (90s, 30m, 2h, 7d).")
    private @Nullable Instant since;

    @Option(
            names = "--until",
            paramLabel = "<time>",
            converter = TimeConverter.class,
            description = "Before this time, in the forms of --since.")
    private @Nullable Instant until;

    boolean isGiven() {
        return since != null || until != null;
    }

    TimeWindow window() {
        try {
            return new TimeWindow(since == null ? Instant.MIN : since, until == null ? Instant.MAX : until);
        } catch (IllegalArgumentException e) {
            throw new UsageError("--since (%s) must be before --until (%s)".formatted(since, until));
        }
    }

    static Instant parse(String text, Instant now) {
        Matcher age = AGE.matcher(text);
        if (age.matches()) {
            return now.minus(Duration.parse((age.group(2).equals("d") ? "P" : "PT") + text));
        }
        try {
            // PostgreSQL prints a space between date and time.
            return text.contains(":")
                    ? OffsetDateTime.parse(text.replace(' ', 'T')).toInstant()
                    : LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
        } catch (DateTimeException e) {
            throw new TypeConversionException(
                    "'%s' is not a time: write an instant with its offset (2030-01-01T09:00:00Z), a date (2030-01-01) or an age (2h)"
                            .formatted(text));
        }
    }

    static final class TimeConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            return parse(text.strip(), Clock.systemUTC().instant());
        }
    }
}
