package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.retry.ErrorDetails;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Gives the log the classes and frames of a stored error, but not its messages, which may quote a payload. */
final class HandlerFailure extends Exception {
    private static final long serialVersionUID = 1L;

    private static final Pattern CAUSE = Pattern.compile("caused by (\\w+\\.[\\w.$]+): .*");
    private static final Pattern FRAME =
            Pattern.compile(" {2}at (?:\\S*/)?([\\w.$]+)\\.([\\w$<>-]+)\\((\\w+\\.\\w+):(\\d{1,9})\\)");

    private HandlerFailure(String errorClass, List<StackTraceElement> frames, @Nullable HandlerFailure cause) {
        super(errorClass, cause);
        setStackTrace(frames.toArray(StackTraceElement[]::new));
    }

    /** Returns null if the error was no exception. */
    static @Nullable HandlerFailure of(ErrorDetails error) {
        return error.stack().isEmpty()
                ? null
                : parse(SafeText.of(error.errorClass()), error.stack().lines().iterator());
    }

    private static HandlerFailure parse(String errorClass, Iterator<String> lines) {
        List<StackTraceElement> frames = new ArrayList<>();
        while (lines.hasNext()) {
            String line = lines.next();
            Matcher cause = CAUSE.matcher(line);
            if (cause.matches()) {
                return new HandlerFailure(errorClass, frames, parse(cause.group(1), lines));
            }
            Matcher frame = FRAME.matcher(line);
            if (frame.matches()) {
                frames.add(new StackTraceElement(
                        frame.group(1), frame.group(2), frame.group(3), Integer.parseInt(frame.group(4))));
            }
        }
        return new HandlerFailure(errorClass, frames, null);
    }
}
