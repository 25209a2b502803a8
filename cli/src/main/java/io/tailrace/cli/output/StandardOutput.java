package io.tailrace.cli.output;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Wraps standard output to record write errors, which a {@link PrintWriter} would discard. Output to a file or pipe is
 * UTF-8 in every locale.
 */
public final class StandardOutput {

    private final ErrorRecordingStream stream;
    private final PrintWriter writer;

    public StandardOutput() {
        this.stream = new ErrorRecordingStream(new FileOutputStream(FileDescriptor.out));
        this.writer = isTerminal()
                ? new TerminalWriter(new OutputStreamWriter(stream, terminalCharset()), TerminalWriter::measure)
                : new PrintWriter(stream, true, StandardCharsets.UTF_8);
    }

    public StandardOutput(OutputStream stream, Charset charset) {
        this.stream = new ErrorRecordingStream(stream);
        this.writer = new PrintWriter(this.stream, true, charset);
    }

    public PrintWriter writer() {
        return writer;
    }

    /**
     * Flushes and returns whether all output was written. Reports a failure on standard error, except for a broken
     * pipe.
     */
    public boolean tryFlush() {
        writer.flush();
        IOException failure = stream.failure;
        if (failure == null) {
            return true;
        }
        String message = String.valueOf(failure.getMessage());
        if (!message.contains("Broken pipe")) {
            System.err.println("The output is not complete: " + message);
        }
        return false;
    }

    /** Prefers the launcher's property, because Java only detects a terminal that is both standard input and output. */
    @SuppressWarnings("SystemConsoleNull") // The launcher sets the property on JDKs where this is wrong.
    private static boolean isTerminal() {
        String property = System.getProperty("tailrace.terminal");
        return property == null ? System.console() != null : Boolean.parseBoolean(property);
    }

    private static Charset terminalCharset() {
        return Charset.forName(System.getProperty("stdout.encoding"), StandardCharsets.UTF_8);
    }

    /** Records the first write error. Used only by the main thread. */
    private static final class ErrorRecordingStream extends FilterOutputStream {

        private @Nullable IOException failure;

        ErrorRecordingStream(OutputStream out) {
            super(out);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                out.write(bytes, offset, length);
            } catch (IOException e) {
                failure = failure == null ? e : failure;
                throw e;
            }
        }
    }
}
