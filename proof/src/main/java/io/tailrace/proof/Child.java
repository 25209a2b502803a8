package io.tailrace.proof;

import io.tailrace.embedded.harness.JavaProcess;
import io.tailrace.engine.CdcEngine;
import io.tailrace.proof.child.Parent;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Controls a child JVM of a crash test: sends it instructions and waits for its reports. {@link Parent} describes the
 * protocol. Not thread-safe.
 */
public final class Child extends JavaProcess {

    private final Path log;
    private final Duration timeout;
    private int mark;

    Child(String name, String classPath, List<String> command, Path log, Duration timeout) {
        super(name, classPath, command, log);
        this.log = log;
        this.timeout = timeout;
    }

    /** Makes {@link #requireSinceMark} ignore all reports so far. */
    public void mark() {
        mark = output().size();
    }

    /** Waits until the child has made one of these reports, at any time. */
    public void require(String... reports) {
        require(0, List.of(reports));
    }

    public void requireSinceMark(String... reports) {
        require(mark, List.of(reports));
    }

    /** Sends a line and waits until the child reports it back. */
    public void call(String line) {
        int before = output().size();
        send(line);
        require(before, List.of(line));
    }

    /** The reports so far that start with the prefix, without the prefix. */
    public List<String> reports(String prefix) {
        String start = Parent.MARK + prefix;
        return output().stream()
                .filter(line -> line.startsWith(start))
                .map(line -> line.substring(start.length()))
                .toList();
    }

    public boolean hasReported(String report) {
        return output().contains(Parent.MARK + report);
    }

    /** Keeps rows flowing while a child is on its way to a step. */
    public interface Feed {
        void more() throws SQLException;
    }

    /** Makes the child block when it reaches the step for the n-th time, and waits for that. {@link Parent#GO} unblocks it. */
    public void blockAt(Enum<?> step, int passages, Duration feedInterval, Feed feed) throws SQLException {
        mark();
        send(Parent.STOP + step + " " + passages);
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!await(mark, List.of(Parent.AT + step), feedInterval)) {
            if (System.nanoTime() - deadline > 0) {
                throw failure("did not reach %s within %d s".formatted(step, timeout.toSeconds()));
            }
            feed.more();
        }
    }

    /** Whether this is an engine that halted its JVM because Debezium did not stop. A supervisor would restart it. */
    public boolean hasHalted() {
        return !isAlive() && process.exitValue() == CdcEngine.HALT_STATUS;
    }

    /** Asks the child to exit, and waits for that. */
    public void end() {
        send(Parent.EXIT);
        awaitExit(EXIT_TIMEOUT);
    }

    @Override
    public ProofStuck failure(String problem) {
        return new ProofStuck(name + " " + problem + "; see " + log);
    }

    private void require(int skipped, List<String> reports) {
        if (!await(skipped, reports, timeout)) {
            throw failure("did not report %s within %d s".formatted(reports, timeout.toSeconds()));
        }
    }

    private boolean await(int skipped, List<String> reports, Duration within) {
        List<String> lines = reports.stream().map(Parent.MARK::concat).toList();
        return findLine(skipped, "reporting " + reports, lines::contains, within)
                .isPresent();
    }
}
