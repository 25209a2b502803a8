package io.tailrace.cli.output;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A writer whose text appears on a terminal. Any other writer is taken for a pipe or a file. */
public final class TerminalWriter extends PrintWriter {

    /** A terminal's size in characters. */
    public record Size(int columns, int lines) {}

    private static final Size USUAL_SIZE = new Size(80, 24);

    private final Supplier<Size> size;

    public TerminalWriter(Writer target, Supplier<Size> size) {
        super(target, true);
        this.size = size;
    }

    /** Returns the present size of the terminal behind a writer, or empty if there is none. */
    public static Optional<Size> sizeOf(PrintWriter writer) {
        return writer instanceof TerminalWriter terminal ? Optional.of(terminal.size.get()) : Optional.empty();
    }

    /** Measures the terminal on standard output. {@code COLUMNS} and {@code LINES} take precedence, as POSIX asks. */
    static Size measure() {
        String[] linesAndColumns = (askStty() + " ").split(" ", -1);
        return new Size(
                dimension("COLUMNS", linesAndColumns[1], USUAL_SIZE.columns()),
                dimension("LINES", linesAndColumns[0], USUAL_SIZE.lines()));
    }

    private static int dimension(String variable, String measured, int usual) {
        return Stream.of(System.getenv().getOrDefault(variable, ""), measured)
                .filter(text -> text.matches("[1-9][0-9]{0,3}"))
                .mapToInt(Integer::parseInt)
                .findFirst()
                .orElse(usual);
    }

    /** Java cannot ask for the size itself. stty measures its standard input, which is therefore our output. */
    private static String askStty() {
        ProcessBuilder stty = new ProcessBuilder("/bin/sh", "-c", "stty size <&1 >&2")
                .redirectOutput(ProcessBuilder.Redirect.INHERIT);
        try (var answer = stty.start().getErrorStream()) {
            return new String(answer.readAllBytes(), StandardCharsets.US_ASCII).strip();
        } catch (IOException noShell) {
            return "";
        }
    }
}
