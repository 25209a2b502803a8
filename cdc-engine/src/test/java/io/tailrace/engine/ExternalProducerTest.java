package io.tailrace.engine;

import static io.tailrace.engine.EngineFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.ExternalProducer;
import io.tailrace.engine.publish.RecordSink;
import io.tailrace.engine.recovery.GapRecovery;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an engine and a recovery fence the producer of a Kafka Connect task that they replace. */
@RealParts
class ExternalProducerTest {

    private static final String INSERT =
            "INSERT INTO tailrace.outbox (event_name, ordering_key) VALUES ('a.b', 'k') RETURNING id";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionThatWasHandedOverCannotCommitAfterTakeover(boolean recoveryFirst, Stack stack) throws SQLException {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, stack.namespace() + "-connector-0");
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            DelayingProducer external = new DelayingProducer(
                    producer,
                    stack.namespace() + "-connector-0",
                    config.topicNames().rawEvents());
            // Otherwise a successor would not know whom to fence.
            CompletableFuture<List<String>> writersAtFirstCommit = new CompletableFuture<>();
            external.beforeCommit = () -> writersAtFirstCommit.complete(
                    stack.reader().read(config.topicNames().positions()).stream()
                            .map(record -> EngineFixture.header(record, "writer"))
                            .toList());
            String first;
            try (CdcEngine task = new CdcEngine(
                    config,
                    new SimpleMeterRegistry(),
                    Clock.systemUTC(),
                    new EngineHooks(() -> {}, BatchListener.NONE, Optional.of(external)))) {
                task.start();
                await().atMost(TIMEOUT).until(() -> task.health().isReady());
                first = EngineFixture.query(stack, INSERT);
                await().atMost(TIMEOUT).until(external.delayed::isDone);
            }

            if (recoveryFirst) {
                RecoveryRequest request = new RecoveryRequest(
                        RecoveryRequest.RecoveryMode.FROM_TABLE, false, Optional.empty(), "test", "");
                new GapRecovery(config, request, Clock.systemUTC(), _ -> {}).run();
            }
            try (EngineFixture successor = new EngineFixture(stack).started()) {
                successor.awaitRecord(successor.topics.rawEvents(), first);
                boolean committed = external.tryCommit(external.delayed.join());
                String second = EngineFixture.query(stack, INSERT);
                successor.awaitRecord(successor.topics.rawEvents(), second);

                assertThat(stack.reader().read(successor.topics.rawEvents()))
                        .extracting(record -> EngineFixture.header(record, "ce_id"))
                        .containsExactly(first, second);
                assertThat(committed).isFalse();
                assertThat(writersAtFirstCommit.join()).containsExactly(external.transactionalId());
            }
        }
    }

    @Test
    void standbyWaitsForTheRightToFenceATask(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        String id = stack.namespace() + "-connector-0";
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id);
        AclBinding denial = new AclBinding(
                new ResourcePattern(ResourceType.TRANSACTIONAL_ID, id, PatternType.LITERAL),
                new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.DENY));
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(settings);
                EngineFixture standby = new EngineFixture(stack);
                Admin admin = stack.admin()) {
            producer.initTransactions();
            DelayingProducer external =
                    new DelayingProducer(producer, id, config.topicNames().rawEvents());
            try (CdcEngine task = new CdcEngine(
                    config,
                    new SimpleMeterRegistry(),
                    Clock.systemUTC(),
                    new EngineHooks(() -> {}, BatchListener.NONE, Optional.of(external)))) {
                task.start();
                await().atMost(TIMEOUT).until(() -> task.health().isReady());
                standby.started().awaitState(Health.State.STANDBY);
                admin.createAcls(List.of(denial)).all().get();
                await().atMost(TIMEOUT)
                        .until(() -> !admin.describeAcls(denial.toFilter())
                                .values()
                                .get()
                                .isEmpty());
            }

            Health waiting = await().atMost(TIMEOUT)
                    .until(
                            standby.engine::health,
                            health -> health.state() != Health.State.STANDBY
                                    && health.detail().contains("must be fenced first"));
            assertThat(waiting.state()).isEqualTo(Health.State.WAITING);

            admin.deleteAcls(List.of(denial.toFilter())).all().get();
            standby.awaitRecord(standby.topics.rawEvents(), EngineFixture.query(stack, INSERT));
        }
    }

    /** Commits positions, but keeps the first transaction with a row and fails all later ones, like a frozen worker. */
    @SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
    private static final class DelayingProducer implements ExternalProducer, RecordSink {

        final CompletableFuture<List<ProducerRecord<byte[], byte[]>>> delayed = new CompletableFuture<>();
        private final List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        private final KafkaProducer<byte[], byte[]> producer;
        private final String id;
        private final String rawTopic;
        Runnable beforeCommit = () -> {};

        DelayingProducer(KafkaProducer<byte[], byte[]> producer, String id, String rawTopic) {
            this.producer = producer;
            this.id = id;
            this.rawTopic = rawTopic;
        }

        @Override
        public String transactionalId() {
            return id;
        }

        @Override
        public void verify() {}

        @Override
        public RecordSink open() {
            if (delayed.isDone()) {
                throw new KafkaException("frozen");
            }
            return this;
        }

        @Override
        public void send(ProducerRecord<byte[], byte[]> record) {
            records.add(record);
        }

        @Override
        public void commit() {
            beforeCommit.run();
            List<ProducerRecord<byte[], byte[]>> transaction = List.copyOf(records);
            records.clear();
            if (transaction.stream().anyMatch(record -> record.topic().equals(rawTopic))) {
                delayed.complete(transaction);
            }
            if (delayed.isDone() || !tryCommit(transaction)) {
                throw new KafkaException("frozen");
            }
        }

        boolean tryCommit(List<ProducerRecord<byte[], byte[]>> transaction) {
            try {
                producer.beginTransaction();
                transaction.forEach(producer::send);
                producer.commitTransaction();
                return true;
            } catch (KafkaException fenced) {
                return false;
            }
        }

        @Override
        public void close() {}
    }
}
