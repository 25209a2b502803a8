package io.tailrace.operations.upkeep;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.KafkaWatch;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which records count as a subscription's backlog, for the purge and for {@code status}. */
@RealParts
class SubscriptionBacklogTest {
    private static final String BILLING = "billing";
    private final Instant longAgo = Instant.now().minus(Duration.ofDays(30));

    private TailraceConfig config;
    private Admin admin;
    private String group;
    private TopicPartition stream;
    private TopicPartition destination;

    @BeforeEach
    void createTopics(Stack stack) {
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop", 1)
                .subscribing(List.of(new SubscriptionConfig(BILLING, List.of("sales.*"))));
        var _ = new DeadLetterFixture(config);
        admin = stack.admin();
        group = config.namespace().executorGroup(BILLING, config.source().name());
        stream = new TopicPartition(stack.createTopic("subscription-stream", 1), 0);
        destination = new TopicPartition(stack.createTopic("events.sales", 1), 0);
    }

    @AfterEach
    void close() {
        admin.close();
    }

    @Test
    void isTheAddressedRecordsOfTheStream() {
        enroll(Optional.empty());
        send(stream, 1, "sales.placed", "shipping");
        send(destination, 2, "sales.placed", "");
        // As a restore does, this asks for the finished rows until the group has reached the present ends.
        new OffsetCheckpoint(config, group).moveTo(admin, Map.of(destination, new OffsetAndMetadata(0)));
        commit(stream, 0);

        assertBacklog();
        assertThat(progress().oldest()).isZero();
        assertThat(RereadRows.whyKept(new OffsetCheckpoint(config, group), admin))
                .isEmpty();

        // Its pattern has ended.
        send(stream, 3, "stock.counted", "billing,shipping");
        assertBacklog(3);
    }

    @Test
    void duringACatchUpIsItsRangesAndTheStreamFromItsStart() {
        send(stream, 1, "sales.placed", BILLING);
        send(stream, 2, "sales.placed", BILLING);
        IntStream.rangeClosed(3, 5).forEach(n -> send(destination, n, "sales.placed", ""));
        commit(destination, 1);
        CatchUp catchUp = catchUp(CatchUp.Origin.DESTINATIONS, 1);

        enroll(Optional.of(catchUp));
        assertBacklog(2, 4, 5);

        enroll(Optional.of(catchUp.with(List.of(new CatchUp.Range(destination, 2, 0)))));
        assertBacklog(2, 4);
    }

    @Test
    void ofANewSubscriptionIsTheRawTopicUntilItsRangesAreKnown() {
        TopicPartition raw = new TopicPartition(config.topicNames().rawEvents(), 0);
        send(raw, 1, "stock.counted", "");
        send(raw, 2, "sales.placed", "");
        AdminCalls.await(admin.alterConsumerGroupOffsets(
                        config.namespace().routerApplicationId(), Map.of(raw, new OffsetAndMetadata(2)))
                .all());

        enroll(Optional.of(catchUp(CatchUp.Origin.RAW, 0)));

        assertBacklog(2);
    }

    @Test
    void withoutAnEnrollmentThePurgeKeepsAllThatIsUnread() {
        send(destination, 1, "stock.counted", "");
        send(destination, 2, "sales.placed", "");
        commit(destination, 0);

        assertThat(undelivered()).containsExactlyInAnyOrder(id(1), id(2));
        assertThat(progress().backlog()).isOne();
    }

    private void assertBacklog(int... events) {
        assertThat(undelivered())
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.of(events).mapToObj(n -> id(n)).toList());
        assertThat(progress().backlog()).isEqualTo(events.length);
        List<StatusCollector.Lag> lags = new StatusCollector(config, Clock.systemUTC())
                .collect(_ -> Optional.of("unused"), Optional.empty())
                .lags()
                .value()
                .orElseThrow();
        assertThat(lags.stream().mapToLong(StatusCollector.Lag::maxRecords).sum())
                .isEqualTo(events.length);
    }

    private List<String> undelivered() {
        UndeliveredEventIds search = new UndeliveredEventIds(config, Clock.systemUTC());
        assertThat(search.search(Duration.ofDays(1))).isTrue();
        return search.withNewLetters().stream().map(UUID::toString).toList();
    }

    private KafkaProgress.Group progress() {
        try (KafkaWatch watch = new KafkaWatch(config, Clock.systemUTC())) {
            return Objects.requireNonNull(watch.progress().groups().get(group));
        }
    }

    private CatchUp catchUp(CatchUp.Origin origin, long streamStart) {
        String id = new TopicProvisioner(admin, config.kafka().bootstrapServers(), false)
                .awaitTopicIds(List.of(stream.topic()))
                .getOrDefault(stream.topic(), "");
        return new CatchUp(origin, List.of("sales.*"), id, List.of(streamStart), Optional.empty());
    }

    private void enroll(Optional<CatchUp> catchUp) {
        Map<String, Enrollment.Span> spans =
                Map.of("sales.*", Enrollment.Span.ADDED, "stock.*", Enrollment.Span.ADDED.endedAt(Instant.now()));
        new Enrollments(config)
                .write(BILLING, new Enrollment(BILLING, OnDeadLetter.AUTO, spans, Patterns.NONE, true, catchUp));
    }

    private void commit(TopicPartition partition, long offset) {
        AdminCalls.await(admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
                .all());
    }

    private void send(TopicPartition to, int n, String name, String addresses) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, id(n))
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .put(HeaderName.CE_TIME, longAgo.toString())
                .put(HeaderName.ADDRESSES, addresses)
                .build();
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            AdminCalls.await(producer.send(new ProducerRecord<byte[], byte[]>(
                    to.topic(), to.partition(), null, null, KafkaHeaders.toKafka(headers))));
        }
    }
}
