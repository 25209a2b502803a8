package io.tailrace.operations.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.operations.TableFixture;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that upkeep waits for an engine that advances its slot only between two runs. */
@RealParts
@Tag("long")
class EngineProgressTest {

    @Test
    void waitsLongerWhileTheEngineIsAmongTheStandbys(Stack stack, @TempDir Path directory) throws Exception {
        TailraceConfig config = TableFixture.on(stack).config;
        try (EmbeddedPostgres server = EmbeddedPostgres.builder()
                        .dataDirectory(directory.resolve("data"))
                        .setting("wal_level", "logical")
                        .setting("synchronous_standby_names", "*")
                        .setting("synchronous_commit", "local")
                        .start();
                Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
            Sql.run(connection, "SELECT pg_create_logical_replication_slot(?, 'pgoutput')", config.slot());
            Sql.run(connection, "CREATE TABLE unconfirmed ()");
            StopSignal advancing = new StopSignal() {
                @Override
                public boolean sleep(Duration time) {
                    assertThatCode(() -> {
                                Sql.run(connection, "INSERT INTO unconfirmed DEFAULT VALUES");
                                Sql.run(
                                        connection,
                                        "SELECT pg_replication_slot_advance(?, pg_current_wal_lsn())",
                                        config.slot());
                            })
                            .doesNotThrowAnyException();
                    return true;
                }
            };
            EngineProgress engine = new EngineProgress(config);

            assertThat(engine.awaitConfirmed(connection, Duration.ZERO, advancing))
                    .isEmpty();
            assertThat(engine.awaitConfirmedTwice(connection, Duration.ofNanos(1), advancing))
                    .isPresent();
        }
    }
}
