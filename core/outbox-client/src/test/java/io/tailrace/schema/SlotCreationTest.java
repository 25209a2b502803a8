package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses a server of its own, because a new slot waits for the transactions of all databases. */
@Tag("servers")
class SlotCreationTest {

    /** A new slot waits twice for open transactions, and decodes what commits during the second wait. */
    @Test
    void createsSlotWhileAnotherSessionChangesCatalog() throws Exception {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder().start();
                Connection migrating = DriverManager.getConnection(server.jdbcUrl());
                Connection first = DriverManager.getConnection(server.jdbcUrl());
                Connection second = DriverManager.getConnection(server.jdbcUrl());
                Connection other = DriverManager.getConnection(server.jdbcUrl())) {
            Migrator migrator = new Migrator(
                    migrating, TableNames.DEFAULT, Scope.ALL, new Ownership("shop", "shop", "shop"), 60, _ -> {});
            FutureTask<MigrationReport> migration = new FutureTask<>(() -> migrator.migrate(Grants.NONE));

            String firstId = begin(first);
            new Thread(migration).start();
            awaitWaiterFor(firstId, other);
            String secondId = begin(second);
            first.commit();
            awaitWaiterFor(secondId, other);
            SchemaJdbc.run(other, "CREATE TABLE orders (id int)");
            second.commit();

            assertThat(migration.get(1, TimeUnit.MINUTES).done()).contains("created slot shop");
        }
    }

    private static String begin(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        return SchemaTestDatabase.rows(connection, "SELECT pg_current_xact_id()::xid")
                .get(0);
    }

    private static void awaitWaiterFor(String transactionId, Connection connection) {
        await().atMost(1, TimeUnit.MINUTES)
                .until(() -> SchemaJdbc.exists(
                        connection,
                        "SELECT FROM pg_locks WHERE NOT granted AND transactionid::text = ?",
                        transactionId));
    }
}
