package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.embedded.EmbeddedPostgres;
import io.tailrace.embedded.harness.SqlRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * A PostgreSQL server with a warm-up database and a measured database for one kind of outbox. Each kind has its own
 * server, so that no contender decodes another's rows.
 */
public final class BenchmarkPostgres implements AutoCloseable {

    private final EmbeddedPostgres server;
    private final DatabaseSetup warmUp;
    private final DatabaseSetup measured;

    private BenchmarkPostgres(EmbeddedPostgres server, OutboxKind outbox) {
        this.server = server;
        this.warmUp = createDatabase(BenchmarkDatabase.WARM_UP, outbox);
        this.measured = createDatabase(BenchmarkDatabase.MEASURED, outbox);
    }

    /** Starts a durable server on which no autovacuum or checkpoint interrupts a measurement. */
    public static BenchmarkPostgres start(OutboxKind outbox) throws SQLException {
        BenchmarkPostgres postgres = new BenchmarkPostgres(
                EmbeddedPostgres.builder()
                        .setting("autovacuum", "off")
                        .setting("checkpoint_timeout", "1h")
                        .setting("max_wal_size", "64GB")
                        .start(),
                outbox);
        try {
            postgres.warmUp.create();
            postgres.measured.create();
            return postgres;
        } catch (SQLException | RuntimeException e) {
            postgres.close();
            throw e;
        }
    }

    private DatabaseSetup createDatabase(BenchmarkDatabase settings, OutboxKind outbox) {
        server.createDatabase(settings.name());
        return new DatabaseSetup(settings, outbox, new SqlRunner(server.jdbcUrl(settings.name())));
    }

    public int port() {
        return server.port();
    }

    DatabaseSetup warmUp() {
        return warmUp;
    }

    DatabaseSetup measured() {
        return measured;
    }

    /** Writes the backlog of both databases. */
    public void fill(int warmRows, int rows, TransactionSize shape) throws SQLException {
        warmUp.fill(warmRows, shape);
        measured.fill(rows, shape);
        measured.sql().execute("CHECKPOINT");
    }

    /** Gives the next contender its slots. */
    public void resetSlots() throws SQLException {
        warmUp.resetSlot();
        measured.resetSlot();
    }

    public String version() throws SQLException {
        return measured.sql().texts("SHOW server_version").get(0);
    }

    /** The process id of the postmaster, the parent of all server processes. */
    public long postmasterPid() throws IOException {
        Path file = server.dataDirectory().resolve("postmaster.pid");
        return Long.parseLong(Files.readAllLines(file).get(0));
    }

    @Override
    public void close() {
        server.close();
    }
}
