package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.SqlRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;

/** A PostgreSQL server with one database, which has the tables of one kind of outbox. */
public final class BenchmarkPostgres implements AutoCloseable {

    private final EmbeddedPostgres server;
    private final DatabaseSetup measured;

    private BenchmarkPostgres(EmbeddedPostgres server, OutboxKind outbox) {
        this.server = server;
        BenchmarkDatabase database = BenchmarkDatabase.MEASURED;
        server.createDatabase(database.name());
        this.measured = new DatabaseSetup(database, outbox, new SqlRunner(server.jdbcUrl(database.name())));
    }

    /** Starts a durable server on which no autovacuum or checkpoint interrupts a measurement. */
    public static BenchmarkPostgres start(OutboxKind outbox) throws SQLException {
        return start(outbox, EmbeddedPostgres.builder());
    }

    public static BenchmarkPostgres start(OutboxKind outbox, EmbeddedPostgres.Builder server) throws SQLException {
        BenchmarkPostgres postgres = new BenchmarkPostgres(
                server.setting("autovacuum", "off")
                        .setting("checkpoint_timeout", "1h")
                        .setting("max_wal_size", "64GB")
                        .start(),
                outbox);
        try {
            postgres.measured.create();
            return postgres;
        } catch (SQLException | RuntimeException e) {
            postgres.close();
            throw e;
        }
    }

    public int port() {
        return server.port();
    }

    DatabaseSetup measured() {
        return measured;
    }

    public String version() throws SQLException {
        return measured.sql().texts("SHOW server_version").getFirst();
    }

    /** The process id of the postmaster, the parent of all server processes. */
    public long postmasterPid() throws IOException {
        Path file = server.dataDirectory().resolve("postmaster.pid");
        return Long.parseLong(Files.readAllLines(file).getFirst());
    }

    @Override
    public void close() {
        server.close();
    }
}
