package io.tailrace.proof.commands;

import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.ScriptedHandler;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.proof.load.WriterPool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * The crash test phase that keeps Kafka and PostgreSQL down for a given time while commands wait, retry and become due.
 * First only the broker is down, then both, then only the database. Not thread-safe.
 */
final class LongOutage {

    private static final int SCHEDULED_ROWS = 200;
    private static final int WRITTEN_ROWS = 150;
    private static final int RETRYING_ROWS = 30;
    private static final int KEYS = 6;

    private final Testbed testbed;
    private final WriterPool writers;
    private final Duration length;
    private final Duration alone;
    private final Runnable check;
    private long retrying;
    private long becameDue;
    private long waited;

    /** @param check runs every second of the outage, and throws to end the run */
    LongOutage(Testbed testbed, WriterPool writers, Duration length, Runnable check) {
        this.testbed = testbed;
        this.writers = writers;
        this.length = length;
        this.alone = length.dividedBy(10).plus(ExecutorChildSettings.RETRY_BUDGET);
        this.check = check;
    }

    /** Returns when both servers are up again. */
    void inject() throws IOException, SQLException {
        RowInserter inserts = new RowInserter(RowInserter.PROOF_WRITER + 1);
        try (Connection connection = testbed.sql.connect()) {
            for (int i = 1; i <= SCHEDULED_ROWS; i++) {
                long delayMs = length.plus(alone).toMillis() * i / SCHEDULED_ROWS;
                inserts.insertCommand(connection, i % KEYS > 1, "outage/" + i % KEYS, delayMs, HandlerScript.WELL);
            }
            for (int i = 0; i < RETRYING_ROWS; i++) {
                inserts.insertCommand(connection, "outage/" + i % KEYS, 0, HandlerScript.failing(2));
            }
        }
        String failed = "attempts > 0 AND starts_with(ordering_key, 'outage/')";
        testbed.requireInTime(
                Wait.until(testbed.timeout, 100, () -> count(failed) > 0), "no command ran before the long outage");
        crashServers();
    }

    private void crashServers() throws IOException, SQLException {
        String pending = "status = 'PENDING' AND run_at < now() + interval '%d ms'"
                .formatted(length.plus(alone).toMillis());
        try (Socket databasePort = new Socket()) {
            try (Socket brokerPort = new Socket()) {
                testbed.broker.kill();
                reserve(
                        brokerPort,
                        URI.create("//" + testbed.broker.bootstrapServers()).getPort());
                becameDue = count(pending + " AND run_at > now()");
                writers.allow(WRITTEN_ROWS);
                hold("Only the broker is down", alone);
                retrying = count(pending + " AND attempts > 0");
                waited = count(pending);
                int port = testbed.postgres.port();
                testbed.postgres.stopImmediate();
                reserve(databasePort, port);
                hold("Both servers are down", length.minus(alone));
            }
            testbed.broker.start();
            hold("Only the database is down", alone);
        }
        testbed.postgres.start();
        testbed.log("Both servers are up");
    }

    /** Keeps other processes from being assigned a stopped server's port. Connections to it are still refused. */
    private static void reserve(Socket socket, int port) throws IOException {
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    private void hold(String state, Duration time) {
        testbed.log("%s for %d s".formatted(state, time.toSeconds()));
        long end = System.nanoTime() + time.toNanos();
        while (end - System.nanoTime() > 0) {
            check.run();
            Wait.millis(1_000);
        }
    }

    private long count(String condition) throws SQLException {
        return testbed.sql.number("SELECT count(*) FROM tailrace.internal_command WHERE " + condition + " AND "
                + ScriptedHandler.IS_SCRIPTED);
    }

    void addCoverage(ProofResult verdict) {
        verdict.put("outageSeconds", length.toSeconds());
        verdict.put("waitedInOutage", waited);
        verdict.expectNonZero("retryingInOutage", retrying, "No retry was pending during the long outage. Run again.");
        verdict.expectNonZero(
                "becameDueInOutage", becameDue, "No command became due during the long outage. Use a longer one.");
    }
}
