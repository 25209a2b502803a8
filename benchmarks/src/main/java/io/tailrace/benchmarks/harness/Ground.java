package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender.Outbox;
import io.tailrace.benchmarks.contender.Site;
import io.tailrace.embedded.EmbeddedPostgres;
import io.tailrace.embedded.harness.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * A PostgreSQL server with a warm-up database and a measured database for one kind of outbox. Each kind has its own
 * server, so that no contender decodes another's rows.
 */
public final class Ground implements AutoCloseable {

    private final EmbeddedPostgres server;
    private final SiteTables warm;
    private final SiteTables bench;

    private Ground(EmbeddedPostgres server, Outbox outbox) {
        this.server = server;
        this.warm = site(Site.WARM, outbox);
        this.bench = site(Site.BENCH, outbox);
    }

    /** Starts a durable server on which no autovacuum or checkpoint interrupts a measurement. */
    static Ground start(Outbox outbox) throws SQLException {
        Ground ground = new Ground(
                EmbeddedPostgres.builder()
                        .setting("autovacuum", "off")
                        .setting("checkpoint_timeout", "1h")
                        .setting("max_wal_size", "64GB")
                        .start(),
                outbox);
        try {
            ground.warm.create();
            ground.bench.create();
            return ground;
        } catch (SQLException | RuntimeException e) {
            ground.close();
            throw e;
        }
    }

    private SiteTables site(Site site, Outbox outbox) {
        server.createDatabase(site.database());
        return new SiteTables(site, outbox, new Sql(server.jdbcUrl(site.database())));
    }

    int port() {
        return server.port();
    }

    SiteTables warm() {
        return warm;
    }

    SiteTables bench() {
        return bench;
    }

    /** Writes the backlog of both databases. */
    public void fill(int warmRows, int rows, Shape shape) throws SQLException {
        warm.fill(warmRows, shape);
        bench.fill(rows, shape);
        bench.sql().execute("CHECKPOINT");
    }

    /** Gives the next contender its slots. */
    public void makeSlots() throws SQLException {
        warm.makeSlot();
        bench.makeSlot();
    }

    public String version() throws SQLException {
        return bench.sql().texts("SHOW server_version").get(0);
    }

    /** The process id of the postmaster, the parent of all server processes. */
    long postmaster() throws IOException {
        Path file = server.dataDirectory().resolve("postmaster.pid");
        return Long.parseLong(Files.readAllLines(file).get(0));
    }

    @Override
    public void close() {
        server.close();
    }
}
