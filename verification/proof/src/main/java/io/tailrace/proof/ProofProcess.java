package io.tailrace.proof;

import io.tailrace.engine.CdcEngine;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.proof.child.ParentChannel;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Controls a child JVM of a crash test: sends it instructions and waits for its reports. {@link ParentChannel} describes the
 * protocol. Not thread-safe.
 */
public final class ProofProcess extends JavaProcess {

    private final Path log;
    private final Duration timeout;
    private int mark;

    ProofProcess(String name, String classPath, List<String> command, Path log, Duration timeout) {
        super(name, classPath, command, log);
        this.log = log;
        this.timeout = timeout;
    }

    /** Makes {@link #awaitReportSinceMark} ignore all reports so far. */
    public void mark() {
        mark = output().size();
    }

    /** Waits until the child has made one of these reports, at any time. */
    public void awaitReport(String... reports) {
        awaitReport(0, List.of(reports));
    }

    public void awaitReportSinceMark(String... reports) {
        awaitReport(mark, List.of(reports));
    }

    /** Sends a line and waits until the child reports it back. */
    public void call(String line) {
        int before = output().size();
        send(line);
        awaitReport(before, List.of(line));
    }

    /** The reports so far that start with the prefix, without the prefix. */
    public List<String> reports(String prefix) {
        String start = ParentChannel.REPORT_PREFIX + prefix;
        return output().stream()
                .filter(line -> line.startsWith(start))
                .map(line -> line.substring(start.length()))
                .toList();
    }

    public boolean hasReported(String report) {
        return output().contains(ParentChannel.REPORT_PREFIX + report);
    }

    /** Keeps rows flowing while a child is on its way to a step. */
    public interface RowFeed {
        void allowRows() throws SQLException;
    }

    /** Makes the child block when it reaches the step for the n-th time, and waits for that. {@link ParentChannel#GO} unblocks it. */
    public void blockAt(Enum<?> step, int occurrence, Duration feedInterval, RowFeed consumerSpec) throws SQLException {
        mark();
        send(ParentChannel.STOP + step + " " + occurrence);
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!await(mark, List.of(ParentChannel.AT + step), feedInterval)) {
            if (System.nanoTime() - deadline > 0) {
                throw failure("did not reach %s within %d s".formatted(step, timeout.toSeconds()));
            }
            consumerSpec.allowRows();
        }
    }

    /** Whether this is an engine that halted its JVM because Debezium did not stop. A supervisor would restart it. */
    public boolean hasHalted() {
        return !isAlive() && process.exitValue() == CdcEngine.HALT_STATUS;
    }

    /** Ends the run if the child has ended. */
    public void requireAlive() {
        if (!isAlive()) {
            throw failure("ended with exit code " + awaitExit(Duration.ZERO));
        }
    }

    /** Asks the child to exit, and waits for that. */
    public void exit() {
        send(ParentChannel.EXIT);
        awaitExit(EXIT_TIMEOUT);
    }

    @Override
    public ProofAbortedException failure(String problem) {
        return new ProofAbortedException(name + " " + problem + "; see " + log);
    }

    private void awaitReport(int skipped, List<String> reports) {
        if (!await(skipped, reports, timeout)) {
            throw failure("did not report %s within %d s".formatted(reports, timeout.toSeconds()));
        }
    }

    private boolean await(int skipped, List<String> reports, Duration within) {
        List<String> lines =
                reports.stream().map(ParentChannel.REPORT_PREFIX::concat).toList();
        return findLine(skipped, "reporting " + reports, lines::contains, within)
                .isPresent();
    }
}
