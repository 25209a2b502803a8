package io.tailrace.executor.limit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the restart that follows the crash of one backend, and leaves the postmaster running. */
@Tag("servers")
@Tag("long")
class PermitsAfterCrashTest {

    private static final Duration TERM = Duration.ofSeconds(1);

    private final PermitTable table = new PermitTable(TableNames.DEFAULT, Topics.COMMANDS);

    @Test
    void executorGetsLongerToReconnect() throws SQLException {
        try (EmbeddedPostgres postgres = EmbeddedPostgres.builder()
                        .setting("restart_after_crash", "on")
                        .start();
                Connection bystander = connect(postgres);
                Connection crashing = connect(postgres)) {
            Schema.migrate(crashing, TableNames.DEFAULT, Scope.ALL, Ownership.of(new Namespace("shop"), "postgres"));
            table.sync(crashing, UUID.randomUUID(), 1, List.of(), TERM);
            Sql.run(crashing, "CHECKPOINT");
            long pid = Sql.first(crashing, "SELECT pg_backend_pid()", row -> row.getLong(1))
                    .orElseThrow();
            ProcessHandle.of(pid).orElseThrow().destroyForcibly();
            await().atMost(Duration.ofMinutes(2)).until(() -> !bystander.isValid(0));

            try (Connection other = await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptions()
                    .until(() -> connect(postgres), _ -> true)) {
                Sql.run(other, "UPDATE tailrace.limit_executor SET lost_at = now() - interval '2 seconds'");
                table.sync(other, UUID.randomUUID(), 1, List.of(), TERM);

                assertThat(Sql.isTrue(other, "SELECT count(*) = 2 FROM tailrace.limit_executor"))
                        .isTrue();
            }
        }
    }

    private static Connection connect(EmbeddedPostgres postgres) throws SQLException {
        return DriverManager.getConnection(postgres.jdbcUrl());
    }
}
