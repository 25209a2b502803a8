package io.tailrace.kafka.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.kafka.TransactionalTopic;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class TopicScannerTest {

    private final ScanLimit patient = ScanLimit.idle(Duration.ofMinutes(1));
    private final List<Long> offsets = new ArrayList<>();

    private TransactionalTopic topic;
    private TopicScanner scanner;

    @BeforeEach
    void open(Stack stack) {
        topic = new TransactionalTopic(stack);
        scanner = new TopicScanner(topic.kafka, Map.of(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2));
    }

    @AfterEach
    void close() {
        scanner.close();
        topic.close();
    }

    @Test
    void passesOnlyCommittedRecordsOfTheRange() {
        topic.commit(topic.first, 2);
        topic.abort(topic.first, 2);
        topic.commit(topic.first, 4);

        ScanResult result = scanner.scan(Map.of(topic.first, 1L), Map.of(topic.first, 8L), patient, this::collect);

        assertThat(result.isComplete()).isTrue();
        assertThat(offsets).containsExactly(1L, 6L, 7L);
    }

    @Test
    void closesOnAnInterruptedThread() {
        topic.commit(topic.first, 1);
        scanner.scan(Map.of(topic.first, 0L), Map.of(topic.first, 1L), patient, this::collect);

        Thread.currentThread().interrupt();
        try {
            scanner.close();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void continuesWhereTheReaderStoppedIt() {
        topic.commit(topic.first, 5);
        topic.commit(topic.second, 3);
        Map<TopicPartition, Long> ends = Map.of(topic.first, 6L, topic.second, 4L);

        ScanResult stopped = scanner.scan(
                Map.of(topic.first, 0L, topic.second, 1L), ends, patient, topic.second::equals, this::collect);
        assertThat(stopped).isEqualTo(new ScanResult(Map.of(topic.second, 1L), Set.of()));
        assertThat(offsets).containsExactly(0L, 1L, 2L, 3L, 4L);

        offsets.clear();
        scanner.scan(Map.of(topic.first, 6L, topic.second, 1L), ends, patient, this::collect);
        assertThat(offsets).containsExactly(1L, 2L);
    }

    @Test
    void stopsAtAnOpenTransaction() {
        topic.leaveOpen(topic.first, 1);
        Map<TopicPartition, Long> from = Map.of(topic.first, 0L);
        Map<TopicPartition, Long> ends = Map.of(topic.first, 1L);

        ScanResult result = scanner.scan(from, ends, ScanLimit.total(Duration.ofMillis(300)), this::collect);

        assertThat(result).isEqualTo(new ScanResult(from, Set.of(topic.first)));
        assertThatThrownBy(result::throwIfTimedOut).isInstanceOf(TimeoutException.class);
    }

    /** The other partition gets a new record for each one that is read. */
    @Test
    void timesOutAlthoughAnotherPartitionStaysBusy() {
        topic.leaveOpen(topic.first, 1);
        try (var producer = KafkaClients.producer(ClientSettings.producer(topic.kafka))) {
            var busy = new ProducerRecord<>(topic.second.topic(), topic.second.partition(), new byte[1], new byte[1]);
            AdminCalls.await(producer.send(busy));
            Map<TopicPartition, Long> from = Map.of(topic.first, 0L, topic.second, 0L);
            Map<TopicPartition, Long> ends = Map.of(topic.first, 1L, topic.second, 1L);

            assertThatThrownBy(() -> scanner.read(from, ends, Duration.ofSeconds(1), record -> {
                        assertThat(record.offset())
                                .as("offset in the busy partition")
                                .isZero();
                        AdminCalls.await(producer.send(busy));
                    }))
                    .isInstanceOf(TimeoutException.class)
                    .hasMessageContaining("was not read to its end at offset 1");
        }
    }

    @Test
    void skipsDeletedOffsetsUnlessItIsStrict() {
        topic.commit(topic.first, 3);
        topic.deleteBefore(topic.first, 2);
        Map<TopicPartition, Long> from = Map.of(topic.first, 0L);
        Map<TopicPartition, Long> ends = Map.of(topic.first, 4L);

        assertThat(scanner.scan(from, ends, patient, this::collect).isComplete())
                .isTrue();
        assertThat(offsets).containsExactly(2L);
        try (TopicScanner strict = TopicScanner.strict(topic.kafka)) {
            assertThatThrownBy(() -> strict.scan(from, ends, patient, this::collect))
                    .isInstanceOf(OffsetOutOfRangeException.class);
        }
    }

    private void collect(ConsumerRecord<byte[], byte[]> record) {
        offsets.add(record.offset());
    }
}
