package io.tailrace.operations.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.subscription.WithheldEvents;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.EarlierCount;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.subscription.RawEventScan;
import io.tailrace.operations.verify.EventResender;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the readers of the raw topic on a namespace that has grown from one partition to two. One key has three events in
 * partition 0, of which the last still waits in the router, and then one in partition 1.
 */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class GrownNamespaceTest {

    private static final String KEY = "order-2";
    private static final List<Place> PLACES =
            List.of(new Place(1, 0), new Place(1, 1), new Place(1, 2), new Place(2, 0));
    private static final SubscriptionConfig BILLING = new SubscriptionConfig("billing", List.of("sales.*"));
    private static final TimeWindow EVER = new TimeWindow(Instant.EPOCH, Instant.parse("2200-01-01T00:00:00Z"));

    /** One fetch holds only one such record of a partition, so reading both partitions at once would mix them. */
    private static final int PAYLOAD_BYTES = 600_000;

    private TailraceConfig config;
    private DeadLetterFixture topics;

    @BeforeEach
    void grow(Stack stack) throws Exception {
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "nowhere", 2);
        topics = new DeadLetterFixture(config);
        PartitionHistory.store(config, new EarlierCount(config.ceSource(), 1, 1));
        PartitionHistory.store(config, StoredCount.ready(2));
        topics.write(PLACES.stream().map(this::raw).toList());

        String changelog = stack.createTopic("router-parked-changelog", 2);
        byte[] row = LaneKey.of(Topics.EVENTS, config.ceSource(), KEY, "")
                .rowKey(PLACES.get(2))
                .array();
        topics.write(List.of(
                new ProducerRecord<>(changelog, 0, row, new byte[1]),
                new ProducerRecord<>(changelog, 1, row, new byte[1]),
                new ProducerRecord<>(changelog, 0, row, null)));
        String raw = config.topicNames().rawEvents();
        try (Admin admin = stack.admin()) {
            admin.alterConsumerGroupOffsets(
                            config.namespace().routerApplicationId(),
                            Map.of(
                                    new TopicPartition(raw, 0), new OffsetAndMetadata(3),
                                    new TopicPartition(raw, 1), new OffsetAndMetadata(1)))
                    .all()
                    .get();
        }
    }

    @Test
    void scansAKeyInOrderAndFindsItsWaitingEvent() throws SQLException {
        List<RawEventScan.Event> events = new ArrayList<>();
        try (RawEventScan scan = new RawEventScan(config, BILLING)) {
            WithheldEvents withheld = WithheldEvents.read(config).orElseThrow();
            scan.read(EVER, events::addAll);

            assertThat(events.stream()
                            .filter(event -> withheld.contains(event.row().rawPartition(), event.placedHeaders())))
                    .map(event -> event.row().place())
                    .containsExactly(PLACES.get(2));
        }
        assertThat(events).map(event -> event.row().place()).isEqualTo(PLACES);
    }

    @Test
    void resendsAnOldEventToItsKeysPresentPartition(Stack stack) {
        Finding lost = new Finding(
                Topics.EVENTS, id(PLACES.get(1)), "", KEY, Finding.Fault.NOT_DELIVERED, "", Instant.EPOCH, 0, 0, 1, 0);
        VerifyReport.Reach reach = new VerifyReport.Reach(Instant.EPOCH, Map.of(), 0, true);
        try (EventResender resender = new EventResender(config)) {
            resender.run(() ->
                    new VerifyReport("", EVER, Map.of(), List.of(lost), List.of(), List.of(), Instant.EPOCH, reach, 0));
        }

        assertThat(stack.reader()
                        .awaitCount(
                                1, Duration.ofMinutes(1), config.topicNames().retry(Topics.EVENTS)))
                .map(ConsumerRecord::partition)
                .containsExactly(1);
    }

    @Test
    void countsNewerEventsInBothPartitions() {
        topics.addEvent(0, KEY);

        assertThat(new DeadLetterAdmin(config)
                        .replay(Topics.EVENTS, DeadLetterFilter.ALL, new OperatorRequest("dry", "somebody", true))
                        .rows())
                .map(row -> row.newer().orElseThrow().text())
                .containsExactly("2");
    }

    private static UUID id(Place place) {
        return new UUID(place.epoch(), place.offset());
    }

    private ProducerRecord<byte[], byte[]> raw(Place place) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, id(place).toString())
                .put(HeaderName.CE_TYPE, "sales.order-placed")
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .put(HeaderName.CE_PARTITIONKEY, KEY)
                .put(HeaderName.KIND, "event")
                .put(HeaderName.SEQ, place.epoch())
                .build();
        byte[] incompressible = new byte[PAYLOAD_BYTES];
        new Random(0).nextBytes(incompressible);
        return new ProducerRecord<>(
                config.topicNames().rawEvents(),
                place.epoch() - 1,
                Bytes.utf8(KEY).array(),
                incompressible,
                KafkaHeaders.toKafka(headers));
    }
}
