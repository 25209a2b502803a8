package io.tailrace.cli;

import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.TerminalWriter;
import io.tailrace.cli.output.TerminalWriter.Size;
import io.tailrace.cli.output.TextWidth;
import io.tailrace.contract.StopSignal;
import io.tailrace.operations.TimeText;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Repeats a verb for {@code --watch}. A terminal shows the latest result, and a pipe gets one after the other. No mode
 * of the terminal is changed, so Ctrl-C has nothing to restore, and the last result stays on the screen.
 *
 * @param shortestPause between two rounds
 */
record Watch(PrintWriter out, PrintWriter err, Clock clock, Duration shortestPause) {

    /** One run of the verb, which returns its exit code. */
    interface Round {
        int run(PrintWriter out, PrintWriter err);
    }

    private static final String CLEAR_SCREEN = "\033[H\033[J";

    /** A result that is higher than the terminal keeps this many of its last lines, where the summary is. */
    private static final int SUMMARY_LINES = 3;

    /** Goes on after a failure, because servers return. Ends if the verb is refused, or nobody reads the output. */
    int repeat(Round round) {
        while (true) {
            Instant start = clock.instant();
            int code = TerminalWriter.sizeOf(out).map(size -> draw(round, size)).orElseGet(() -> round.run(out, err));
            if (isFinal(code) || out.checkError() || isInterruptedInPause(Duration.between(start, clock.instant()))) {
                return code;
            }
        }
    }

    private static boolean isFinal(int code) {
        return code == ExitCodes.USAGE || code == ExitCodes.REFUSED;
    }

    /** Waits at least as long as the round took, so that slow servers are not kept busy. */
    private boolean isInterruptedInPause(Duration round) {
        try {
            return new StopSignal().isStoppedWithin(round.compareTo(shortestPause) > 0 ? round : shortestPause);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /** Collects the result first, so that the previous one stays visible while the verb reads. */
    private int draw(Round round, Size size) {
        StringWriter result = new StringWriter();
        PrintWriter screen = new TerminalWriter(result, () -> size);
        String title = "As of %s. Ctrl-C stops.".formatted(TimeText.format(clock.instant(), clock.getZone()));
        int code = round.run(screen, screen);
        if (isFinal(code)) {
            err.println(result.toString().stripTrailing());
        } else {
            out.println(CLEAR_SCREEN
                    + String.join("\n", fit((title + "\n\n" + result).lines().toList(), size)));
        }
        return code;
    }

    private static List<String> fit(List<String> lines, Size size) {
        List<String> shown = lines;
        int summary = lines.size() - SUMMARY_LINES;
        for (int kept = Math.min(summary - 1, size.lines()); kept > 0 && height(shown, size) >= size.lines(); kept--) {
            shown = new ArrayList<>(lines.subList(0, kept));
            shown.add("… (a higher window shows more)");
            shown.addAll(lines.subList(summary, lines.size()));
        }
        return shown;
    }

    private static int height(List<String> lines, Size size) {
        return lines.stream()
                .mapToInt(line -> 1 + (TextWidth.of(line) - 1) / size.columns())
                .sum();
    }
}
