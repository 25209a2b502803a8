package io.tailrace.engine;

import static io.tailrace.engine.EngineFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Clock;
import java.util.HashSet;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** Tests how the engine keeps its own WAL sender alive, and how it ends that of a previous engine. */
@RealParts
class WalSenderTest {

    /** The reader answers no keepalive while its queue is full. Only the periodic status updates reach the server. */
    @Test
    void stalledEngineKeepsItsStreamUnderShortSenderTimeout(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("ALTER DATABASE " + stack.database() + " SET wal_sender_timeout = '3s'");
        TailraceConfig config = EngineFixture.config(
                stack.namespace(),
                stack.database(),
                stack.postgres().port(),
                stack.bootstrapServers(),
                TableNames.DEFAULT,
                2);
        CompletableFuture<Boolean> stalled = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        BatchListener stall = (step, _) -> {
            if (step == BatchListener.PublishStep.BEFORE_SEND) {
                stalled.complete(true);
                resumed.join();
            }
        };
        try (CdcEngine engine = new CdcEngine(
                config,
                new SimpleMeterRegistry(),
                Clock.systemUTC(),
                new EngineHooks(() -> {}, stall, Optional.empty()))) {
            try (Connection observer = stack.connect()) {
                engine.start();
                stack.execute("INSERT INTO tailrace.outbox (event_name) SELECT 'a.many' FROM generate_series(1, 200)");
                await().atMost(TIMEOUT).until(stalled::isDone);
                awaitStatusUpdates(observer, config.slot(), 5);
            } finally {
                resumed.complete(true);
            }
        }
    }

    /** Fails as soon as the slot's current sender has ended. */
    private static void awaitStatusUpdates(Connection observer, String slot, int count) throws SQLException {
        String sender = EngineFixture.query(
                observer, "SELECT active_pid FROM pg_replication_slots WHERE slot_name = '%s'".formatted(slot));
        Set<String> updates = new HashSet<>();
        await().atMost(TIMEOUT).until(() -> {
            updates.add(
                    EngineFixture.query(observer, "SELECT reply_time FROM pg_stat_replication WHERE pid = " + sender));
            return updates.size() == count;
        });
    }

    /** After a change of {@code source.user}, the previous engine's sender belongs to another role. */
    @Test
    void slotStaysInUseIfItsSenderBelongsToAnotherRole(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        String role = "rotated_" + stack.namespace();
        stack.execute("CREATE ROLE " + role + " LOGIN REPLICATION");
        Properties replication = new Properties();
        replication.setProperty("replication", "database");
        replication.setProperty("assumeMinServerVersion", "15");
        replication.setProperty("preferQueryMode", "simple");
        try (Connection previous = DriverManager.getConnection(stack.jdbcUrl(), replication)) {
            previous.unwrap(PGConnection.class)
                    .getReplicationAPI()
                    .replicationStream()
                    .logical()
                    .withSlotName(config.slot())
                    .withSlotOption("proto_version", 1)
                    .withSlotOption("publication_names", config.publication())
                    .start();

            assertThat(sourceAs(role, config).freeSlot()).isFalse();
            assertThat(sourceAs("postgres", config).freeSlot()).isTrue();
        } finally {
            stack.execute("DROP ROLE " + role);
        }
    }

    private static SourceDatabase sourceAs(String user, TailraceConfig config) {
        SourceConfig source = config.source();
        SourceConfig login = new SourceConfig(
                source.host(), source.port(), source.database(), user, Secret.of(""), "disable", source.tables());
        return new SourceDatabase(new SourceConnections(login), PreflightCheck.of(config));
    }
}
