package io.tailrace.router.topology;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.flow.RouterContext;
import io.tailrace.router.output.OutgoingRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.AutoOffsetReset;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.TimestampExtractor;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.Stores;

/**
 * Defines the router's Kafka Streams topology: input topics, processor, state stores and sink. It has a single
 * sub-topology, so one task owns a key in all input topics.
 *
 * <pre>
 *   raw.events  raw.commands  events.retry  commands.retry  <subscription>.retry …  ──► scrubber, in executors
 *                        │
 *                      router ── lane, parked, due, past
 *                        │
 *                       out      (the topic is named by the record)
 * </pre>
 *
 * <p>Each source's scrubber also reads the event and command retry topics, to find finished rows. Trimming waits for it.
 *
 * <p>All nodes and stores have explicit names. Generated names change with the topology, and a renamed changelog would
 * start empty.
 */
public final class RouterTopology {

    static final String LANE_STORE = "lane";
    static final String WAITING_STORE = "parked";
    static final String DUE_STORE = "due";
    static final String HISTORY_STORE = "past";

    private static final String SOURCE = "rows";
    private static final String SUBSCRIPTIONS = "subscriptions";
    private static final String ROUTER = "router";
    private static final String SINK = "out";

    private RouterTopology() {}

    public static Topology build(RouterContext dependencies) {
        return build(dependencies, Stores::persistentKeyValueStore);
    }

    /** @param stores returns the supplier for a store name */
    static Topology build(RouterContext dependencies, Function<String, KeyValueBytesStoreSupplier> stores) {
        Topics topics = dependencies.topics();
        String rawCommands = topics.rawCommands();
        // Changelog records inherit this timestamp, and a cluster may reject old timestamps. So only the extractor
        // sees when the engine captured a record.
        TimestampExtractor currentTime = (record, _) -> {
            if (record.topic().equals(rawCommands)) {
                dependencies.metrics().onCommandFetched(record.timestamp());
            }
            return dependencies.clock().millis();
        };
        return new AnyReplyTopology(SUBSCRIPTIONS)
                .addSource(
                        (AutoOffsetReset) null,
                        SOURCE,
                        currentTime,
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer(),
                        topics.rawEvents(),
                        topics.rawCommands(),
                        topics.retry(Topics.EVENTS))
                .addSource(
                        (AutoOffsetReset) null,
                        SUBSCRIPTIONS,
                        currentTime,
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer(),
                        replyPattern(topics))
                .addProcessor(ROUTER, () -> new RouterProcessor(dependencies), SOURCE, SUBSCRIPTIONS)
                .addStateStore(store(stores.apply(LANE_STORE)), ROUTER)
                .addStateStore(store(stores.apply(WAITING_STORE)), ROUTER)
                .addStateStore(store(stores.apply(DUE_STORE)), ROUTER)
                .addStateStore(store(stores.apply(HISTORY_STORE)), ROUTER)
                .<byte[], OutgoingRecord>addSink(
                        SINK,
                        (_, outgoing, _) -> outgoing.topic(),
                        new ByteArraySerializer(),
                        (_, outgoing) -> RouterSink.valueOf(outgoing),
                        ROUTER);
    }

    /** Returns the router's input topics, except those of subscriptions. All inputs are co-partitioned. */
    public static List<String> inputTopics(Topics topics) {
        return List.of(
                topics.rawEvents(), topics.rawCommands(), topics.retry(Topics.EVENTS), topics.retry(Topics.COMMANDS));
    }

    /**
     * Matches the retry topics of commands and of any subscription. All routers must subscribe to the same topics, even if their
     * configurations differ. Otherwise a member could be assigned a partition that it did not subscribe to, which
     * stalls the group.
     *
     * <p>Commands are included so that the pattern always has a match. Kafka Streams leaves a source without one out of
     * its tasks, which would then fail when the first subscription appears.
     */
    static Pattern replyPattern(Topics topics) {
        String eventsRetry = topics.retry(Topics.EVENTS);
        String namespace = eventsRetry.substring(0, eventsRetry.length() - (Topics.EVENTS + ".retry").length());
        return Pattern.compile(Pattern.quote(namespace) + "(?!(?:raw|events|audit)\\.)[a-z][a-z0-9_-]{0,59}\\.retry");
    }

    /** Returns the subscription whose retry topic has this name, if any could. */
    public static Optional<String> subscriptionOf(String topic, Topics topics) {
        String[] parts = topic.split("\\.", -1);
        return parts.length == 3 && Topics.isSubscriptionName(parts[1]) && topic.equals(topics.retry(parts[1]))
                ? Optional.of(parts[1])
                : Optional.empty();
    }

    /** Returns the specs of the stores' changelog topics, which must fit whole rows. */
    public static List<TopicSpec> changelogs(TailraceConfig config) {
        TopicsConfig topics = config.topics();
        return Stream.of(LANE_STORE, WAITING_STORE, DUE_STORE, HISTORY_STORE)
                .map(store -> new TopicSpec(
                        "%s-%s-changelog".formatted(config.namespace().routerApplicationId(), store),
                        topics.partitions(),
                        topics.replication(),
                        topics.minInsyncReplicas(),
                        TopicSpec.Cleanup.CHANGELOG,
                        TopicSpec.FOREVER,
                        topics.maxRequestBytes()))
                .toList();
    }

    /** Builds a store with a changelog and no cache, because writes are small and rarely read back. */
    private static StoreBuilder<KeyValueStore<Bytes, byte[]>> store(KeyValueBytesStoreSupplier store) {
        return Stores.keyValueStoreBuilder(store, Serdes.Bytes(), Serdes.ByteArray())
                .withLoggingEnabled(Map.of())
                .withCachingDisabled();
    }
}
