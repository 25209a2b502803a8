package io.tailrace.cli.verbs;

import io.tailrace.cli.output.UsageError;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --since} and {@code --until} options, which select a time window. */
public final class TimeWindowOptions {

    @Option(
            names = "--since",
            paramLabel = "<time>",
            converter = TimeCheck.class,
            description = "Only at or after this time: an age (1h30m, 7d), 02:00, yesterday, 2030-01-31 02:00,"
                    + " or a timestamp from a log. A time without a zone is in the terminal's time zone. A"
                    + " date alone means 00:00 UTC.")
    private @Nullable String since;

    @Option(
            names = "--until",
            paramLabel = "<time>",
            converter = TimeCheck.class,
            description = "Only before this time, in the same formats as --since.")
    private @Nullable String until;

    /** Fixed, so that an age means the same for each channel. */
    private final Instant now = Clock.systemUTC().instant();

    public boolean isGiven() {
        return since != null || until != null;
    }

    public TimeWindow window() {
        try {
            return TimeWindow.parse(
                    Optional.ofNullable(since), Optional.ofNullable(until), now, ZoneId.systemDefault());
        } catch (IllegalArgumentException _) {
            throw new UsageError("--since (%s) must be before --until (%s)".formatted(since, until));
        }
    }

    public static Instant parse(String text, Instant now) {
        try {
            return TimeText.parse(text, now, ZoneId.systemDefault());
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** Keeps the text, because the meaning of {@code --until} can depend on {@code --since}. */
    static final class TimeCheck implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            new TimeConverter().convert(text);
            return text.strip();
        }
    }

    public static final class TimeConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            return parse(text.strip(), Clock.systemUTC().instant());
        }
    }
}
