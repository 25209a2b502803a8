package io.tailrace.router.topology;

import io.tailrace.broker.TopicSpec;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.flow.Assembly;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.AutoOffsetReset;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.TimestampExtractor;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.Stores;
import org.jspecify.annotations.Nullable;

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
    static final String PARKED_STORE = "parked";
    static final String DUE_STORE = "due";
    static final String PAST_STORE = "past";

    private static final String SOURCE = "rows";
    private static final String SUBSCRIPTIONS = "subscriptions";
    private static final String ROUTER = "router";
    private static final String SINK = "out";

    private RouterTopology() {}

    static Topology of(Assembly assembly) {
        return of(assembly, Stores::persistentKeyValueStore);
    }

    /** @param stores returns the supplier for a store name */
    static Topology of(Assembly assembly, Function<String, KeyValueBytesStoreSupplier> stores) {
        // Changelog records inherit this timestamp, and a cluster may reject old timestamps.
        TimestampExtractor present = (record, partitionTime) -> assembly.clock().millis();
        return new Topology()
                .addSource(
                        (AutoOffsetReset) null,
                        SOURCE,
                        present,
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer(),
                        sources(assembly.topics(), List.of()))
                .addSource(
                        (AutoOffsetReset) null,
                        SUBSCRIPTIONS,
                        present,
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer(),
                        retryOfSubscriptions(assembly.topics()))
                .addProcessor(ROUTER, () -> new RouterProcessor(assembly), SOURCE, SUBSCRIPTIONS)
                .addStateStore(store(stores.apply(LANE_STORE)), ROUTER)
                .addStateStore(store(stores.apply(PARKED_STORE)), ROUTER)
                .addStateStore(store(stores.apply(DUE_STORE)), ROUTER)
                .addStateStore(store(stores.apply(PAST_STORE)), ROUTER)
                .<byte[], Outgoing>addSink(
                        SINK,
                        (key, outgoing, context) -> outgoing.topic(),
                        new ByteArraySerializer(),
                        (topic, outgoing) -> valueOf(outgoing),
                        ROUTER);
    }

    /** Returns the router's input topics, which are co-partitioned. */
    public static String[] sources(Topics topics, List<String> subscriptions) {
        return Stream.concat(
                        Stream.of(
                                topics.rawEvents(),
                                topics.rawCommands(),
                                topics.retry(Topics.EVENTS),
                                topics.retry(Topics.COMMANDS)),
                        subscriptions.stream().map(topics::retry))
                .toArray(String[]::new);
    }

    /**
     * Matches the retry topic of any subscription. All routers must subscribe to the same topics, even if their
     * configurations differ. Otherwise a member could be assigned a partition that it did not subscribe to, which
     * stalls the group.
     */
    static Pattern retryOfSubscriptions(Topics topics) {
        String own = topics.retry(Topics.EVENTS);
        String namespace = own.substring(0, own.length() - (Topics.EVENTS + ".retry").length());
        return Pattern.compile(Pattern.quote(namespace)
                + "(?!(?:raw|events|commands|audit)\\.)(?<subscription>[a-z][a-z0-9_-]{0,59})\\.retry");
    }

    /** Returns the topics with unlimited retention and the consumer groups that read them. */
    public static Map<String, Trimmer.Readers> trimmed(TailraceConfig config) {
        Topics topics = config.topicNames();
        Namespace namespace = config.namespace();
        Trimmer.Readers router = new Trimmer.Readers(Set.of(namespace.routerApplicationId()), Set.of());
        Map<String, Trimmer.Readers> readers = new HashMap<>();
        readers.put(topics.retry(Topics.EVENTS), router);
        Stream.concat(Stream.of(Topics.COMMANDS), config.subscriptionNames().stream())
                .forEach(x -> {
                    readers.put(topics.retry(x), router);
                    readers.put(
                            topics.redelivery(x), ofEachSource(config, source -> namespace.executorGroup(x, source)));
                });
        if (config.redact().scrubs()) {
            Trimmer.Readers scrubbers = ofEachSource(config, namespace::scrubGroup);
            topics.doneNotes().forEach(topic -> readers.merge(topic, scrubbers, Trimmer.Readers::and));
        }
        return Map.copyOf(readers);
    }

    /** Includes the group name prefix, which matches the groups of sources that other processes serve. */
    private static Trimmer.Readers ofEachSource(TailraceConfig config, UnaryOperator<String> group) {
        return new Trimmer.Readers(
                config.sources().stream()
                        .map(source -> group.apply(source.name()))
                        .collect(Collectors.toSet()),
                Set.of(group.apply("")));
    }

    /** Returns the specs of the stores' changelog topics, which must fit whole rows. */
    public static List<TopicSpec> changelogs(TailraceConfig config) {
        TopicsConfig topics = config.topics();
        return Stream.of(LANE_STORE, PARKED_STORE, DUE_STORE, PAST_STORE)
                .map(store -> new TopicSpec(
                        "%s-%s-changelog".formatted(config.namespace().routerApplicationId(), store),
                        topics.partitions(),
                        topics.replication(),
                        topics.minInsyncReplicas(),
                        TopicSpec.Cleanup.COMPACT,
                        TopicSpec.FOREVER,
                        topics.maxRequestBytes()))
                .toList();
    }

    private static byte @Nullable [] valueOf(Outgoing outgoing) {
        Bytes value = outgoing.value();
        return value == null ? null : value.array();
    }

    /** Builds a store with a changelog and no cache, because writes are small and rarely read back. */
    private static StoreBuilder<KeyValueStore<org.apache.kafka.common.utils.Bytes, byte[]>> store(
            KeyValueBytesStoreSupplier store) {
        return Stores.keyValueStoreBuilder(store, Serdes.Bytes(), Serdes.ByteArray())
                .withLoggingEnabled(Map.of())
                .withCachingDisabled();
    }
}
