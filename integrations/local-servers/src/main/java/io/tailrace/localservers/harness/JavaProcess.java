package io.tailrace.localservers.harness;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A child JVM that can be signalled and whose output lines can be awaited. It is killed when this JVM exits. Thread-safe. */
public class JavaProcess implements AutoCloseable {

    /** The class path of this JVM. */
    public static final String CLASS_PATH = System.getProperty("java.class.path");

    /**
     * Options for a JVM that is too short-lived to benefit from the C2 compiler. Without that compiler the code cache would
     * shrink, and each growth of the metaspace would cost a full collection.
     */
    public static final List<String> SHORT_LIFE = List.of(
            "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=128m", "-XX:MetaspaceSize=128m");

    protected static final Duration EXIT_TIMEOUT = Duration.ofMinutes(2);

    private static final int TAIL_LINES = 60;
    private static final Set<Process> ALIVE = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> ALIVE.forEach(Process::destroyForcibly), "tailrace-child-jvms-exit"));
    }

    protected final String name;
    protected final Process process;
    private final @Nullable Path log;
    // Guarded by this, which is notified of every line and of the end of the output.
    private final List<String> lines = new ArrayList<>();
    private boolean ended;

    /**
     * Starts the JVM.
     *
     * @param arguments JVM options, the main class and its arguments
     * @param log the file that standard error is appended to; null merges it into the output
     */
    public JavaProcess(String name, String classPath, List<String> arguments, @Nullable Path log) {
        this(name, List.of(), classPath, arguments, log);
    }

    /** @param wrapper a command that replaces itself with the JVM, such as {@code env}; may be empty */
    protected JavaProcess(
            String name, List<String> wrapper, String classPath, List<String> arguments, @Nullable Path log) {
        this.name = name;
        this.log = log;
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(wrapper));
        builder.command().add(System.getProperty("java.home") + "/bin/java");
        builder.command().addAll(arguments);
        builder.environment().put("CLASSPATH", classPath);
        passPassword(builder);
        if (log == null) {
            builder.redirectErrorStream(true);
        } else {
            builder.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        }
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot start " + name, e);
        }
        ALIVE.add(process);
        Thread reader = new Thread(this::readLines, "output of " + name);
        reader.setDaemon(true);
        reader.start();
    }

    /** Lets a program, such as a JVM or psql, log in to the embedded servers that share this JVM's password. */
    public static ProcessBuilder passPassword(ProcessBuilder builder) {
        String file = System.getProperty("org.postgresql.pgpassfile");
        if (file != null) {
            builder.environment().put("PGPASSFILE", file);
        }
        return builder;
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** The lines written so far. */
    public synchronized List<String> output() {
        return List.copyOf(lines);
    }

    /** Returns the first line that contains the text, even if it was written before the call. Fails if none comes in time. */
    public String awaitLine(String text, Duration timeout) {
        return awaitLine("a line with \"" + text + "\"", line -> line.contains(text), timeout);
    }

    /** As {@link #awaitLine(String, Duration)}, for any condition. The failure names it as {@code wanted}. */
    public String awaitLine(String wanted, Predicate<String> condition, Duration timeout) {
        return findLine(0, wanted, condition, timeout)
                .orElseThrow(() -> failure("timed out after " + timeout + " waiting for " + wanted));
    }

    /** Waits for a matching line after the first {@code skipped} lines. Empty after the timeout; fails if the process ends. */
    protected synchronized Optional<String> findLine(
            int skipped, String wanted, Predicate<String> condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (int next = skipped; ; next++) {
            while (next == lines.size()) {
                long remainingNanos = deadline - System.nanoTime();
                if (ended) {
                    throw failure("ended without " + wanted + ", exit code " + awaitExit(EXIT_TIMEOUT));
                }
                if (remainingNanos <= 0) {
                    return Optional.empty();
                }
                try {
                    TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
                } catch (InterruptedException e) {
                    throw interrupted(e);
                }
            }
            if (condition.test(lines.get(next))) {
                return Optional.of(lines.get(next));
            }
        }
    }

    /** Writes a line to standard input. */
    public void send(String line) {
        try {
            process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
        } catch (IOException _) {
            // The process has ended. The next wait for a line reports that.
        }
    }

    /** Sends SIGKILL and waits for the exit. */
    public void kill() {
        process.destroyForcibly();
        awaitExit(EXIT_TIMEOUT);
    }

    /** Sends SIGTERM. */
    public void terminate() {
        signal("TERM");
    }

    /** Sends SIGHUP. */
    public void hangUp() {
        signal("HUP");
    }

    /** Sends SIGSTOP: no thread runs, and all connections stay open. */
    public void pause() {
        signal("STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        signal("CONT");
    }

    /** Returns the exit code, which is 128 + the signal if a signal ended the process. */
    public int awaitExit(Duration timeout) {
        try {
            if (!process.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw failure("did not end within " + timeout);
            }
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
        ALIVE.remove(process);
        return process.exitValue();
    }

    /** Waits until the last line has been read, which can be after the exit. */
    protected synchronized void awaitEndOfOutput() {
        long deadline = System.nanoTime() + EXIT_TIMEOUT.toNanos();
        while (!ended) {
            long remainingNanos = deadline - System.nanoTime();
            if (remainingNanos <= 0) {
                throw failure("did not close its output within " + EXIT_TIMEOUT);
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            } catch (InterruptedException e) {
                throw interrupted(e);
            }
        }
    }

    @Override
    public void close() {
        kill();
    }

    /** Builds the exception for a process that did not behave as expected, with the end of its log. */
    public RuntimeException failure(String problem) {
        try {
            List<String> all = log == null ? output() : Files.readAllLines(log);
            List<String> tail = all.subList(Math.max(0, all.size() - TAIL_LINES), all.size());
            return new IllegalStateException(name + " " + problem + "; its last lines:\n" + String.join("\n", tail));
        } catch (IOException e) {
            return new IllegalStateException(name + " " + problem, e);
        }
    }

    private void signal(String signal) {
        ProcessBuilder kill = new ProcessBuilder("kill", "-" + signal, Long.toString(pid())).inheritIO();
        try {
            if (kill.start().waitFor() != 0) {
                throw failure("ended before SIG" + signal);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private IllegalStateException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("Interrupted while waiting for " + name, e);
    }

    private void readLines() {
        try (BufferedReader reader = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                synchronized (this) {
                    lines.add(line);
                    notifyAll();
                }
            }
        } catch (IOException _) {
            // The pipe of a killed process may break instead of ending.
        } finally {
            synchronized (this) {
                ended = true;
                notifyAll();
            }
        }
    }
}
