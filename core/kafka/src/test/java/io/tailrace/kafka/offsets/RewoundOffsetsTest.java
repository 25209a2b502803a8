package io.tailrace.kafka.offsets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.BrokerTestConfigs;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which entries of the journal correct an offset. The input has five records. */
@RealParts
class RewoundOffsetsTest {

    private static final OffsetAndMetadata OF_STREAMS = new OffsetAndMetadata(1, "stream time");

    private Stack stack;
    private Admin admin;
    private TailraceConfig config;
    private TopicPartition input;
    private OffsetJournal journal;

    @BeforeEach
    void startRouter(Stack given) {
        stack = given;
        admin = stack.admin();
        config = BrokerTestConfigs.of(stack.namespace(), new KafkaConfig(stack.bootstrapServers(), Map.of()), 1);
        stack.createTopic("operations", 1, Map.of("cleanup.policy", "compact"));
        input = new TopicPartition(stack.createTopic("input", 1), 0);
        fillInput();
        journal = new OffsetJournal(config);
        journal.ensure(admin);
        new GroupOffsetInitializer(admin, config, config.namespace().routerApplicationId())
                .ensureOffsets(List.of(input.topic()));
    }

    @AfterEach
    void close() {
        admin.close();
    }

    @Test
    void findsTheLastEntryFarBeforeTheJournalsEnd() {
        write(input, 2, 1, true);
        write(input, 3, 1, true);
        write(new TopicPartition("other", 0), 9, 6_000, true);

        assertThat(find(OF_STREAMS)).isEqualTo(Map.of(input, new OffsetAndMetadata(3, OF_STREAMS.metadata())));
    }

    @Test
    void ignoresAnAbortedCommit() {
        write(input, 1, 1, true);
        write(input, 3, 1, false);

        assertThat(find(OF_STREAMS)).isEmpty();
    }

    @Test
    void ignoresRecordsThatNoRouterHasWritten() {
        write(input, 3, 1, true);
        String topic = journal.partition().topic();
        byte[] key = Bytes.utf8(input.topic() + " 0").array();
        byte[] text = Bytes.utf8("hello").array();
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            AdminCalls.await(producer.send(
                    new ProducerRecord<>(topic, Bytes.utf8("removed 0").array(), null)));
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, text, text)));
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, key, text)));
        }

        assertThat(find(OF_STREAMS)).isEqualTo(Map.of(input, new OffsetAndMetadata(3, OF_STREAMS.metadata())));
    }

    @Test
    void correctsACommitWithoutMetadataOnlyIfNobodyCanHaveResetIt() {
        write(input, 3, 1, true);
        Map<TopicPartition, OffsetAndMetadata> committed = Map.of(input, new OffsetAndMetadata(1));

        assertThat(new RewoundOffsets(config).find(admin, committed)).isEmpty();
        assertThat(new RewoundOffsets(config).findForReader(admin, committed, _ -> false))
                .isEqualTo(Map.of(input, new OffsetAndMetadata(3)));
    }

    @Test
    void skipsNothingOfAnInputThatHasLostItsEnd() {
        write(input, 6, 1, true);

        assertThat(find(OF_STREAMS)).isEmpty();
    }

    @Test
    void skipsNothingOfARecreatedInput() {
        write(input, 3, 1, true);
        AdminCalls.await(admin.deleteTopics(List.of(input.topic())).all());
        await().until(() -> !stack.topics().contains(input.topic()));
        stack.createTopic("input", 1);
        fillInput();

        assertThat(find(OF_STREAMS)).isEmpty();
    }

    private Map<TopicPartition, OffsetAndMetadata> find(OffsetAndMetadata committed) {
        return new RewoundOffsets(config).find(admin, Map.of(input, committed));
    }

    private void fillInput() {
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            for (int i = 0; i < 5; i++) {
                AdminCalls.await(producer.send(new ProducerRecord<>(input.topic(), new byte[1])));
            }
        }
    }

    /** Returns once the journal has the transaction's marker. */
    private void write(TopicPartition partition, long offset, int times, boolean commits) {
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, stack.namespace() + ".router");
        try (var producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < times; i++) {
                journal.write(producer, Map.of(partition, new OffsetAndMetadata(offset)));
            }
            producer.flush();
            if (commits) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
        await().atMost(Duration.ofMinutes(1))
                .until(() -> AdminCalls.listOffsets(admin, List.of(journal.partition()), OffsetSpec.latest())
                        .containsValue(
                                journal.lastStableOffset(admin).orElseThrow().offset()));
    }
}
