package io.tailrace.engine;

import static io.tailrace.engine.EngineFixture.header;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.BatchListener.PublishStep;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** Tests that the engine believes only the WAL messages of Tailrace's functions, unless the operator decides otherwise. */
@RealParts
class SignedMessagesTest {

    private static final String ID = new UUID(0, 1).toString();

    private static final String EVENT = "v1 8,36,3,-,1" + ",-".repeat(10) + ";tailrace" + ID + "a.bk";

    private static final String BY_HAND = "SELECT pg_logical_emit_message(true, 'tailrace.outbox', '" + EVENT + "')";

    @Test
    void unsignedEventsBecomeDeadLettersAndControlMessagesAreDropped(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack, OutboxMode.MESSAGE).started()) {
            String genuine = "SELECT tailrace.emit('a.b', 'k', id => '" + ID + "')";
            stack.execute(
                    BY_HAND,
                    // A signature serves one message, and only in its own transaction.
                    "BEGIN; " + genuine + "; " + BY_HAND + "; COMMIT",
                    "BEGIN; " + signatureOfTransaction("1") + BY_HAND + "; COMMIT",
                    "BEGIN; SAVEPOINT s; " + genuine + "; COMMIT",
                    "INSERT INTO tailrace.internal_command (id, command_name, run_at) VALUES ('" + ID
                            + "', 'a', 'infinity')",
                    "SELECT pg_logical_emit_message(true, 'tailrace.control', '{\"act\":\"skip\",\"id\":\"" + ID
                            + "\"}')",
                    "SELECT tailrace.cancel_command('" + ID + "')");

            List<ConsumerRecord<byte[], byte[]>> events =
                    stack.reader().awaitCount(5, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
            assertThat(events)
                    .filteredOn(record -> header(record, "ce_id").equals(ID))
                    .hasSize(2)
                    .allSatisfy(record ->
                            assertThat(header(record, "tailrace-reason")).isEqualTo("null"));
            assertThat(events)
                    .filteredOn(record -> !header(record, "ce_id").equals(ID))
                    .hasSize(3)
                    .allSatisfy(record -> {
                        assertThat(header(record, "tailrace-error-message")).contains("is not signed");
                        assertThat(header(record, "ce_partitionkey")).isEqualTo("null");
                        assertThat(TopicReader.text(record.value())).isEqualTo(EVENT);
                    });
            assertThat(stack.reader().awaitCount(2, EngineFixture.TIMEOUT, fixture.topics.rawCommands()))
                    .extracting(record -> header(record, "tailrace-control"))
                    .containsExactly("null", "cancel");
            assertThat(fixture.registry
                            .get("tailrace.engine.messages.refused")
                            .counter()
                            .count())
                    .isEqualTo(4);
        }
    }

    @Test
    void runningEngineFollowsKeyAndPolicyAndAcceptsOlderBacklog(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(BY_HAND, "UPDATE tailrace.message_key SET unsigned_until = clock_timestamp()");
        try (EngineFixture fixture = new EngineFixture(stack, OutboxMode.MESSAGE).started()) {
            fixture.awaitRecord(fixture.topics.rawEvents(), ID);

            stack.execute("UPDATE tailrace.message_key SET key = DEFAULT");
            awaitEmitted(fixture);

            stack.execute("UPDATE tailrace.message_key SET unsigned_until = 'infinity'", BY_HAND);
            assertThat(stack.reader().awaitCount(3, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .allSatisfy(record ->
                            assertThat(header(record, "tailrace-reason")).isEqualTo("null"));
        }
    }

    @Test
    void forgedMessageUncoversNoSecretEvenIfUnsignedEventsAreAccepted(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("UPDATE tailrace.message_key SET unsigned_until = 'infinity'");
        try (EngineFixture fixture = new EngineFixture(stack, OutboxMode.MESSAGE).started()) {
            stack.execute("SELECT tailrace.declare_secret('event', 'a.*', 'card')", """
                    SELECT pg_logical_emit_message(true, 'tailrace.secret',
                        '{"schema": "tailrace", "kind": "event", "pattern": "a.*", "path": "card", "forgotten": true}')""", BY_HAND);

            assertThat(header(fixture.awaitRecord(fixture.topics.rawEvents(), ID), "tailrace-secrets"))
                    .isEqualTo("card");
        }
    }

    @Test
    void onlyGenuineMessagesChangeTheTakersOfTheNextRow(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("UPDATE tailrace.message_key SET unsigned_until = 'infinity'");
        try (EngineFixture fixture = new EngineFixture(stack, OutboxMode.MESSAGE).started()) {
            // The engine has read the table by now, so only a message can tell it more.
            awaitEmitted(fixture);
            String forged =
                    "SELECT pg_logical_emit_message(true, 'tailrace.pattern', '{\"schema\": \"tailrace\", %s}')";
            String emit = "SELECT tailrace.emit('a.b', 'k')";
            stack.execute(
                    forged.formatted(
                            "\"subscription\": \"spy\", \"pattern\": \"*\", \"change\": \"OPENED\", \"micros\": 1"),
                    emit,
                    "SELECT tailrace.change_pattern('billing', 'a.*', 'OPENED', '{}', NULL, false)",
                    emit,
                    forged.formatted("\"subscription\": \"billing\", \"forgotten\": true"),
                    emit,
                    "SELECT tailrace.change_pattern('billing', 'a.*', 'ENDED', '{}', NULL, false)",
                    emit);

            assertThat(stack.reader().awaitCount(5, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .filteredOn(record -> header(record, "ce_partitionkey").equals("k"))
                    .extracting(record -> header(record, "tailrace-takers"))
                    .endsWith("null", "billing", "billing", "null");
        }
    }

    @Test
    void restartBetweenSignatureAndMessageRefusesNothing(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("SELECT tailrace.emit('a.b', 'k', to_json(n)) FROM generate_series(1, 3) n");
        // Each batch holds one change, so the commit after the first event is that of the second signature.
        TailraceConfig config = EngineFixture.config(
                stack.namespace(),
                stack.database(),
                stack.postgres().port(),
                stack.bootstrapServers(),
                TableNames.DEFAULT,
                1);
        AtomicInteger commits = new AtomicInteger();
        BatchListener failOnce = (step, rows) -> {
            if (step == PublishStep.AFTER_COMMIT && (rows > 0 || commits.get() > 0) && commits.incrementAndGet() == 2) {
                throw new IllegalStateException("ends the run after a signature");
            }
        };
        MeterRegistry registry = new SimpleMeterRegistry();
        try (CdcEngine engine = new CdcEngine(
                config, registry, Clock.systemUTC(), new EngineHooks(() -> {}, failOnce, Optional.empty()))) {
            engine.start();

            assertThat(stack.reader()
                            .awaitCount(
                                    3,
                                    EngineFixture.TIMEOUT,
                                    config.topicNames().rawEvents()))
                    .extracting(record -> TopicReader.text(record.value()))
                    .containsExactly("1", "2", "3");
            assertThat(registry.get("tailrace.engine.restarts").counter().count())
                    .isPositive();
        }
    }

    /** A recovery proposes to begin at the time before which no open transaction has written. */
    @Test
    void forgedHeartbeatsDoNotHideAnOpenTransaction(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String content = "'%s ' || pg_current_xact_id()"
                .formatted(EngineFixture.config(stack).slot());
        String heartbeat = "SELECT pg_logical_emit_message(true, 'tailrace.heartbeat', %s) FROM tailrace.message_key";
        String unsigned = heartbeat.formatted(content);
        String replayed = heartbeat.formatted(content + " || ' ' || encode(sha256(key || sha256(convert_to(" + content
                + ", 'UTF8')) || 'tailrace.heartbeat 1'), 'hex')");
        // An engine of an earlier release has left this one.
        stack.execute(unsigned);
        EngineTopics topics = new EngineTopics(EngineFixture.config(stack));
        try (EngineFixture fixture = new EngineFixture(stack, OutboxMode.MESSAGE).started();
                Connection open = stack.connect()) {
            fixture.awaitState(Health.State.READY);
            open.setAutoCommit(false);
            EngineFixture.query(open, "SELECT pg_current_xact_id()");
            awaitEmitted(fixture);
            long before = Long.parseLong(
                    EngineFixture.query(stack, "SELECT ceil(extract(epoch FROM clock_timestamp()) * 1000)"));

            for (String forged : List.of(unsigned, unsigned, unsigned, replayed, replayed, replayed)) {
                stack.execute(forged);
            }
            awaitEmitted(fixture);

            assertThat(topics.lastPosition(topics.ids()).orElseThrow().history().openSinceMs())
                    .isLessThanOrEqualTo(before);
            assertThat(fixture.registry
                            .get("tailrace.engine.messages.refused")
                            .counter()
                            .count())
                    .isZero();
        }
    }

    private static void awaitEmitted(EngineFixture fixture) throws SQLException {
        String id = EngineFixture.query(fixture.stack, "SELECT tailrace.emit('a.b')");
        fixture.awaitRecord(fixture.topics.rawEvents(), id);
    }

    private static String signatureOfTransaction(String xid) {
        return "SELECT pg_logical_emit_message(true, 'tailrace.signature', encode(sha256(key || sha256('" + EVENT
                + "') || 'tailrace.outbox " + xid + "'), 'hex')) FROM tailrace.message_key; ";
    }
}
