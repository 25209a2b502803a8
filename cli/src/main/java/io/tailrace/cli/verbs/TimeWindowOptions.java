package io.tailrace.cli.verbs;

import io.tailrace.cli.output.UsageError;
import io.tailrace.operations.TimeWindow;
import java.time.Clock;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --since} and {@code --until} options, which select a time window. */
final class TimeWindowOptions {

    @Option(
            names = "--since",
            paramLabel = "<time>",
            converter = TimeConverter.class,
            description =
                    "Only at or after an instant (2030-01-01T09:00:00+01:00), a date (2030-01-01, at 00:00 UTC) or an age (90s, 30m, 2h, 7d).")
    private @Nullable Instant since;

    @Option(
            names = "--until",
            paramLabel = "<time>",
            converter = TimeConverter.class,
            description = "Only before this time, in the forms of --since.")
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
        try {
            return TimeWindow.parseTime(text, now);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    static final class TimeConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            return parse(text.strip(), Clock.systemUTC().instant());
        }
    }
}
