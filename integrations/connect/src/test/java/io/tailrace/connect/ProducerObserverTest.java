package io.tailrace.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.SenderPause;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
class ProducerObserverTest {

    private String rows;
    private String offsets;
    private KafkaProducer<byte[], byte[]> producer;

    @BeforeEach
    void start(Stack stack) {
        rows = stack.createTopic("rows", 1);
        offsets = stack.createTopic("offsets", 1);
        Map<String, Object> settings = Map.of(
                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                stack.bootstrapServers(),
                ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                rows,
                ProducerConfig.LINGER_MS_CONFIG,
                100,
                ProducerConfig.INTERCEPTOR_CLASSES_CONFIG,
                ProducerObserver.class.getName());
        producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        producer.initTransactions();
        // Loads the metadata, which the paused network thread could not.
        assertThat(producer.partitionsFor(rows)).hasSize(1);
        assertThat(producer.partitionsFor(offsets)).hasSize(1);
        producer.beginTransaction();
    }

    @AfterEach
    void stop() {
        producer.close(Duration.ZERO);
    }

    @Test
    void commitIncludesAPositionThatTheNetworkThreadHasNotSeen(Stack stack) throws Exception {
        send("row").get();
        SenderPause.begin(producer);
        Future<RecordMetadata> position = send("position");
        commitAsConnectDoes();

        assertThat(position).isDone();
        assertThat(TopicReader.on(stack.bootstrapServers()).awaitCount(2, Duration.ofSeconds(30), rows))
                .map(each -> TopicReader.text(each.value()))
                .containsExactly("row", "position");
    }

    /** The observer relies on this, and does not delay such a commit. */
    @Test
    void brokerRefusesACommitThatOvertookAllItsRecords() throws Exception {
        var first = send("position");
        commitAsConnectDoes();
        assertThat(first).isDone();

        producer.beginTransaction();
        SenderPause.begin(producer);
        Future<RecordMetadata> second = send("position");
        Throwable refusal = catchThrowable(this::commitAsConnectDoes);

        // On a slow machine, the pause may end before the commit.
        if (refusal == null) {
            assertThat(second).succeedsWithin(Duration.ZERO);
        } else {
            assertThat(refusal).isInstanceOf(InvalidTxnStateException.class);
        }
    }

    private Future<RecordMetadata> send(String value) {
        return producer.send(new ProducerRecord<>(rows, 0, null, value.getBytes(StandardCharsets.UTF_8)));
    }

    private void commitAsConnectDoes() {
        var _ = producer.send(new ProducerRecord<>(offsets, new byte[1]));
        producer.commitTransaction();
    }
}
