package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.CheckpointWriter;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Gives the router's group an earlier commit again, as a coordinator does that has loaded only a part of its log. */
@RealParts
class RewoundGroupTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    Path state;

    private Stack stack;
    private Admin admin;
    private TailraceConfig config;
    private String group;
    private String destination;

    @BeforeEach
    void configure(Stack given) {
        stack = given;
        admin = stack.admin();
        destination = stack.createTopic("events.sales", 1);
        config = TestRouters.config(stack.namespace(), stack.bootstrapServers(), state, TestRouters.RETRY, true);
        group = config.namespace().routerApplicationId();
    }

    @AfterEach
    void close() {
        admin.close();
    }

    @Test
    void deliversNoRowAgain() {
        route("first");
        Map<TopicPartition, OffsetAndMetadata> earlier = committed();
        route("second");

        commit(earlier);
        // Executors save the router's checkpoint too.
        CheckpointWriter.saveAtShutdown(config, List.of(new OffsetCheckpoint(config, group)));

        assertThat(route("third")).containsExactly("first", "second", "third");
    }

    /** The group always has a member, so no start can correct its offsets. */
    @Test
    void routerThatTakesOverDeliversNoRowAgain(@TempDir Path otherState) {
        route("first");
        Map<TopicPartition, OffsetAndMetadata> earlier = committed();
        try (OutboxRouter successor = TestRouters.router(stack.namespace(), stack.bootstrapServers(), otherState)) {
            try (OutboxRouter router = TestRouters.router(stack.namespace(), stack.bootstrapServers(), state)) {
                start(router);
                deliver("second");
                commitBesideMembers(earlier);
                start(successor);
            }

            assertThat(deliver("third")).containsExactly("first", "second", "third");
        }
    }

    @Test
    void startsAlthoughTheEarlierOffsetsRecordsAreDeleted() {
        route("first");
        Map<TopicPartition, OffsetAndMetadata> earlier = committed();
        route("second");
        Map<TopicPartition, RecordsToDelete> routed = new HashMap<>();
        committed()
                .forEach((partition, offset) -> routed.put(partition, RecordsToDelete.beforeOffset(offset.offset())));
        AdminCalls.await(admin.deleteRecords(routed).all());

        commit(earlier);

        assertThat(route("third")).containsExactly("first", "second", "third");
    }

    @Test
    void obeysAnOperatorsResetAndWarnsOnce() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(OffsetCheckpoint.class);
        logger.addAppender(log);
        try {
            resetAndRoute();
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("were reset"))
                .singleElement()
                .asString()
                .contains("a second time", config.topicNames().rawEvents());
    }

    private void resetAndRoute() {
        route("first");
        Map<TopicPartition, OffsetAndMetadata> reset = committed();
        route("second");

        // Kafka's tools commit no metadata.
        reset.replaceAll((_, offset) -> new OffsetAndMetadata(offset.offset()));
        commit(reset);

        assertThat(route("third")).containsExactly("first", "second", "second", "third");
    }

    /** Runs a router until it has delivered one more event, and returns the ids of all delivered events. */
    private List<String> route(String id) {
        try (OutboxRouter router = TestRouters.router(stack.namespace(), stack.bootstrapServers(), state)) {
            start(router);
            return deliver(id);
        }
    }

    private static void start(OutboxRouter router) {
        router.start();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(router.health().isReady())
                        .as(router.health().toString())
                        .isTrue());
    }

    /** Writes no transaction marker, for which the router would commit once more at a later time. */
    private List<String> deliver(String id) {
        try (RouterInputWriter raw = RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
            raw.event(id, "sales.order-placed", "k");
        }
        return await().atMost(TIMEOUT).until(this::delivered, ids -> ids.contains(id));
    }

    private List<String> delivered() {
        return stack.reader().read(destination).stream()
                .map(record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .toList();
    }

    private Map<TopicPartition, OffsetAndMetadata> committed() {
        return AdminCalls.committedOffsets(admin, group);
    }

    private void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        await().atMost(TIMEOUT).until(() -> AdminCalls.isKnownToBeIdle(admin, group));
        AdminCalls.await(admin.alterConsumerGroupOffsets(group, offsets).all());
    }

    /** Kafka takes a transaction's offsets also from a client that is no member. */
    private void commitBesideMembers(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<String, Object> writer = ClientSettings.producer(config.kafka());
        writer.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, stack.namespace() + ".rewinder");
        Map<String, Object> reader = ClientSettings.consumer(config.kafka());
        reader.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        try (var producer = KafkaClients.producer(writer);
                var consumer = KafkaClients.consumer(reader)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
            producer.commitTransaction();
        }
    }
}
