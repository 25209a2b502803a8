package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/**
 * Tests on real servers that the engine refuses to start when it would lose or duplicate rows. The preflight unit tests
 * cover the message texts.
 */
@RealParts
class RefusalTest {

    @Test
    void refusesUnmigratedDatabase(Stack stack) {
        assertRefused(stack, "has no row", "tailrace db migrate");
        assertThat(stack.topics()).as("a refused engine creates no topics").isEmpty();
    }

    @Test
    void refusesMissingSlotWithUncapturedRows(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')", dropSlot(stack));
        assertRefused(stack, "Slot " + slot(stack) + " is missing", "already contain uncaptured rows");
    }

    @Test
    void refusesDroppedOrRecreatedSlot(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        captureOneRow(stack);
        stack.execute(dropSlot(stack), "INSERT INTO tailrace.outbox (event_name) VALUES ('in.the-gap')");
        assertRefused(stack, "Slot " + slot(stack) + " is gone", "were not captured");
        stack.execute("SELECT pg_create_logical_replication_slot('" + slot(stack) + "', 'pgoutput')");
        assertRefused(stack, "the slot was advanced or recreated", "were not captured");
    }

    @Test
    void refusesAdvancedSlot(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        captureOneRow(stack);
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name) VALUES ('in.the-gap')",
                "SELECT pg_replication_slot_advance('" + slot(stack) + "', pg_current_wal_lsn())");
        assertRefused(stack, "the slot was advanced or recreated", "Gap: from 0/", "engine recover --from-table");
    }

    @Test
    void refusesSlotOfAnotherDatabase(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(dropSlot(stack));
        String other = stack.anotherDatabase("o");
        try (Connection connection =
                        DriverManager.getConnection(stack.postgres().jdbcUrl(other));
                Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_create_logical_replication_slot('" + slot(stack) + "', 'pgoutput')");
        }
        assertRefused(stack, "of plugin 'pgoutput' in database '" + other + "'", "may be another application's");
    }

    @Test
    void refusesPublicationThatSkipsRows(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String publication = "ALTER PUBLICATION " + slot(stack);
        stack.execute(publication + " DROP TABLE tailrace.internal_command");
        assertRefused(
                stack, "does not publish \"tailrace\".\"internal_command\"", "Run: ALTER PUBLICATION", "--dry-run");
        stack.execute(publication + " SET TABLE tailrace.outbox WHERE (id IS NOT NULL), tailrace.internal_command");
        assertRefused(stack, "filters the rows of \"tailrace\".\"outbox\"");
        stack.execute(publication + " SET TABLE tailrace.outbox, tailrace.internal_command (id)");
        assertRefused(stack, "leaves out columns of \"tailrace\".\"internal_command\" that are captured: causation_id");
        stack.execute(
                publication + " SET TABLE tailrace.outbox, tailrace.internal_command",
                publication + " SET (publish_via_partition_root = false)");
        assertRefused(stack, "does not publish partitions as their root", "SET (publish_via_partition_root = true)");
        stack.execute(publication + " SET (publish_via_partition_root = true, publish = 'update')");
        assertRefused(stack, "does not publish INSERT");
        stack.execute("DROP PUBLICATION " + slot(stack));
        String missing = assertRefused(stack, "Publication " + slot(stack) + " is missing", "Gap: from 0/");
        // The suggested statement must fix the problem.
        stack.execute(missing.substring(missing.indexOf("CREATE PUBLICATION"), missing.indexOf('\n')));
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(fixture.engine.health().state()).isNotEqualTo(Health.State.FAILED);
        }
    }

    @Test
    void refusesRecreatedPublication(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        captureOneRow(stack);
        stack.execute(
                "ALTER PUBLICATION " + slot(stack) + " RENAME TO the_old_one",
                "CREATE PUBLICATION " + slot(stack)
                        + " FOR TABLE tailrace.outbox, tailrace.internal_command WITH (publish = 'insert', publish_via_partition_root = true)");
        assertRefused(stack, "was dropped and recreated since the last position", "engine recover");
    }

    /** The server never sends the skipped rows, and the repaired publication looks healthy. */
    @Test
    void refusesAfterTableWasTemporarilyUnpublished(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String publication = "ALTER PUBLICATION " + slot(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute(
                    publication + " DROP TABLE tailrace.outbox",
                    "INSERT INTO tailrace.outbox (event_name) VALUES ('in.the-gap')");
            fixture.awaitState(Health.State.FAILED);
        }
        awaitNoSessions(stack);
        stack.execute(publication + " ADD TABLE tailrace.outbox");
        assertRefused(
                stack, "no recovery was run since", "does not publish \"tailrace\".\"outbox\"", "recover --from-table");
        awaitNoSessions(stack);
        new EngineOperations(config(stack, "postgres"))
                .recover(
                        new RecoveryRequest(
                                RecoveryRequest.RecoveryMode.FROM_TABLE, false, Optional.empty(), "ann", ""),
                        Clock.systemUTC(),
                        _ -> {});
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
    }

    /** If a key moved to a new partition, its new records could overtake the old ones. */
    @Test
    void doesNotUseAddedPartitions(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            String topic = fixture.topics.rawEvents();
            stack.admin()
                    .createPartitions(Map.of(topic, NewPartitions.increaseTo(12)))
                    .all()
                    .get();
            stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key)"
                    + " SELECT 'a.b', 'k' || n FROM generate_series(1, 40) n");
            assertThat(stack.reader().awaitCount(40, EngineFixture.TIMEOUT, topic))
                    .allSatisfy(record -> assertThat(record.partition()).isLessThan(3));
        }
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
        }
    }

    @Test
    void refusesRoleWithoutPrivileges(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String role = stack.namespace() + "_weak";
        stack.execute("CREATE ROLE " + role + " LOGIN");
        try {
            assertRefused(
                    stack, config(stack, role), "refuses user " + role, "ALTER ROLE \"" + role + "\" REPLICATION");
            stack.execute("ALTER ROLE " + role + " REPLICATION");
            assertRefused(
                    stack,
                    config(stack, role),
                    "GRANT USAGE ON SCHEMA \"tailrace\" TO \"" + role + "\"",
                    "GRANT SELECT, UPDATE ON \"tailrace\".\"source\" TO \"" + role + "\"");
            stack.execute(
                    "GRANT USAGE ON SCHEMA tailrace TO " + role, "GRANT SELECT, UPDATE ON tailrace.source TO " + role);
            String function = EngineFixture.query(
                    stack, "SELECT oid::regprocedure FROM pg_proc WHERE prosrc = 'pg_logical_emit_message_text'");
            stack.execute("REVOKE EXECUTE ON FUNCTION " + function + " FROM PUBLIC");
            assertRefused(stack, config(stack, role), "GRANT EXECUTE ON FUNCTION pg_logical_emit_message(");
            stack.execute("GRANT EXECUTE ON FUNCTION " + function + " TO " + role);
            awaitNoSessions(stack);
            try (EngineFixture fixture = new EngineFixture(stack, config(stack, role)).started()) {
                fixture.awaitState(Health.State.READY);
            }
        } finally {
            stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
        }
    }

    @Test
    void refusesMissingOrMisconfiguredTopics(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = config(stack, "postgres");
        TopicsConfig topics = config.topics();
        TopicsConfig withoutAutoCreate = new TopicsConfig(
                topics.partitions(),
                topics.replication(),
                topics.minInsyncReplicas(),
                false,
                topics.maxMessageBytes(),
                topics.rawRetention(),
                true);
        assertRefused(
                stack,
                config.with(withoutAutoCreate),
                "raw.events is missing and topics.auto-create is off. Create it with: kafka-topics.sh",
                "positions is missing");
        stack.createTopic("raw.events", 2, Map.of("retention.ms", "60000"));
        stack.createTopic("positions", 1, Map.of("cleanup.policy", "delete"));
        assertRefused(
                stack,
                "raw.events: partitions must be 3, is 2",
                "raw.events: retention.ms must be 1209600000 or more, is 60000. Fix it with: kafka-configs.sh",
                "positions: cleanup.policy must be compact, is delete");
    }

    @Test
    void refusesLostPosition(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        captureOneRow(stack);
        deletePosition(stack);
        assertRefused(stack, "The position of slot " + slot(stack) + " is lost");
    }

    @Test
    void refusesTablesOfAnotherSlot(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("UPDATE tailrace.source SET slot = 'another_slot'");
        assertRefused(stack, "with slot another_slot; this engine is", "with slot " + slot(stack));
    }

    @Test
    void refusesTablesOfAnotherNamespace(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String other = stack.namespace() + "o";
        try (EngineFixture fixture = new EngineFixture(
                stack,
                EngineFixture.config(other, stack.database(), stack.postgres().port(), stack.bootstrapServers()))) {
            assertThatThrownBy(fixture::started)
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("belong to namespace '" + stack.namespace() + "'")
                    .hasMessageContaining("publish every row twice");
        }
    }

    static void deletePosition(Stack stack) throws Exception {
        // A tombstone deletes the position.
        try (KafkaProducer<byte[], byte[]> producer =
                KafkaClients.producer(ClientSettings.producer(new KafkaConfig(stack.bootstrapServers(), Map.of())))) {
            producer.send(new ProducerRecord<>(
                            stack.namespace() + ".positions", slot(stack).getBytes(StandardCharsets.UTF_8), null))
                    .get();
        }
    }

    private static void captureOneRow(Stack stack) throws Exception {
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        awaitNoSessions(stack);
    }

    /**
     * Waits until the server has ended the engine's sessions. Until then the slot cannot be advanced, and the next
     * engine would become a standby instead of refusing.
     */
    static void awaitNoSessions(Stack stack) {
        await().atMost(EngineFixture.TIMEOUT)
                .until(() -> EngineFixture.query(
                                stack,
                                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()")
                        .equals("0"));
    }

    private static String assertRefused(Stack stack, String... fragments) {
        return assertRefused(stack, config(stack, "postgres"), fragments);
    }

    static String assertRefused(Stack stack, TailraceConfig config, String... fragments) {
        try (EngineFixture fixture = new EngineFixture(stack, config)) {
            StartRefused refused = catchThrowableOfType(StartRefused.class, fixture::started);
            assertThat(refused)
                    .as("refused because: %s", String.join(", ", fragments))
                    .isNotNull();
            assertThat(refused.getMessage()).contains(fragments);
            assertThat(fixture.engine.health().state()).isEqualTo(Health.State.FAILED);
            return String.valueOf(refused.getMessage());
        }
    }

    private static TailraceConfig config(Stack stack, String user) {
        TailraceConfig config = EngineFixture.config(
                stack.namespace(), stack.database(), stack.postgres().port(), stack.bootstrapServers());
        SourceConfig source = config.source();
        return config.of(new SourceConfig(
                source.host(),
                source.port(),
                source.database(),
                user,
                source.password(),
                source.sslMode(),
                source.tables()));
    }

    private static String dropSlot(Stack stack) {
        return EngineFixture.dropSlotSql(slot(stack));
    }

    private static String slot(Stack stack) {
        return "tailrace_" + stack.namespace() + "_" + stack.database();
    }
}
