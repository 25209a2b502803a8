package io.tailrace.router.topology;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.router.decode.InputLimits;
import io.tailrace.router.flow.RouterContext;
import io.tailrace.router.flow.RowPolicies;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.output.DeadLetterFormat;
import io.tailrace.router.output.RecordRedactor;
import io.tailrace.router.routing.ContractCheck;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.ReloadableRoutes;
import io.tailrace.router.routing.RoutingDecider;
import io.tailrace.router.routing.RoutingTable;
import io.tailrace.router.routing.Subscribers;
import io.tailrace.router.streams.StreamsSettings;
import io.tailrace.testkit.MutableClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.TestOutputTopic;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.test.TestRecord;
import org.jspecify.annotations.Nullable;

/** Runs the router topology on a {@link TopologyTestDriver}, with a controllable clock and destination states. */
public final class RouterTestDriver implements AutoCloseable {

    static final String SUBSCRIPTION = "billing";

    static final int MAX_BYTES = 1 << 20;

    private static final DeadLetterFormat DEAD_LETTER_FORMAT = new DeadLetterFormat(MAX_BYTES + (64 << 10), false);

    public static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    final MutableClock clock = MutableClock.at(START);
    public final Map<String, DestinationStatus> destinations = new HashMap<>();
    public final Topics topics;
    final ReloadableRoutes liveRoutes;

    @Nullable
    RuntimeException destinationError;

    /** Whether the topics of the subscriptions can be written. */
    boolean canDispatch = true;

    final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    /** What the router finds when it next reads the enrollments. */
    Map<Enrollments.Key, Enrollment> enrollments = Map.of();

    private final Path stateDirectory = createTempDirectory();
    final RouterMetrics metrics;
    private final TopologyTestDriver driver;
    private final Map<String, TestOutputTopic<byte[], byte[]>> outputs = new HashMap<>();

    public RouterTestDriver(RoutesConfig.Default defaultRoute, RoutesConfig.Rule... rules) {
        this(new RoutesConfig(defaultRoute, List.of(rules)), RedactConfig.NONE);
    }

    /** Returns a router all of whose routes state {@code on-dead-letter: continue}. */
    static RouterTestDriver continuing(RoutesConfig.Default defaultRoute, RoutesConfig.Rule... rules) {
        List<RoutesConfig.Rule> all =
                Stream.of(rules).map(rule -> rule.with(OnDeadLetter.CONTINUE)).toList();
        return new RouterTestDriver(
                new RoutesConfig(defaultRoute, true, OnDeadLetter.CONTINUE, all), RedactConfig.NONE);
    }

    RouterTestDriver(RoutesConfig routes, RedactConfig redact) {
        this(routes, redact, Stores::persistentKeyValueStore);
    }

    /** @param stores returns the supplier for a store name */
    RouterTestDriver(RoutesConfig routes, RedactConfig redact, Function<String, KeyValueBytesStoreSupplier> stores) {
        this(routes, redact, stores, new InstanceSettings(List.of(SUBSCRIPTION), MAX_BYTES));
    }

    /** Starts with the store contents of a previous router. */
    RouterTestDriver(PreloadedStores previousStores, InstanceSettings instance) {
        this(new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()), RedactConfig.NONE, previousStores, instance);
    }

    /**
     * The settings that may differ between router instances.
     *
     * @param maxBytes the maximum record size
     */
    record InstanceSettings(List<String> subscriptions, int maxBytes) {}

    private RouterTestDriver(
            RoutesConfig routes,
            RedactConfig redact,
            Function<String, KeyValueBytesStoreSupplier> stores,
            InstanceSettings instance) {
        this(routes, redact, stores, instance, ContractCheck.NONE);
    }

    static RouterTestDriver withContracts(RoutesConfig routes, RedactConfig redact, ContractCheck contracts) {
        InstanceSettings instance = new InstanceSettings(List.of(SUBSCRIPTION), MAX_BYTES);
        return new RouterTestDriver(routes, redact, Stores::persistentKeyValueStore, instance, contracts);
    }

    private RouterTestDriver(
            RoutesConfig routes,
            RedactConfig redact,
            Function<String, KeyValueBytesStoreSupplier> stores,
            InstanceSettings instance,
            ContractCheck contracts) {
        RetryPolicy retry = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(300), 5);
        TailraceConfig config = RouterTestConfigs.of("shop", "nowhere:9092", 1, routes, retry, stateDirectory);
        topics = config.topicNames();
        List<String> problems = new ArrayList<>();
        liveRoutes = new ReloadableRoutes(RoutingTable.compile(routes, retry, topics, List.of(), problems));
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(problems.toString());
        }
        SubscriptionConfig ledger = new SubscriptionConfig("ledger", List.of("ledger.*")).with(OnDeadLetter.HALT_KEY);
        RoutingDecider decider = new RoutingDecider(
                liveRoutes,
                this::destination,
                contracts,
                new Subscribers(topics.namespace(), List.of(ledger), () -> enrollments));
        metrics = new RouterMetrics(registry, clock);
        boolean scrubs = redact.scrub() == RedactConfig.Scrub.ON_DONE;
        RecordRedactor redaction = new RecordRedactor(redact.secrets(), topics, MAX_BYTES, scrubs);
        RowPolicies rowRules = new RowPolicies(new InputLimits(instance.maxBytes()), redaction, DEAD_LETTER_FORMAT);
        Properties settings = StreamsSettings.of(config);
        RouterContext routerContext = new RouterContext(
                topics, instance.subscriptions(), decider, rowRules, metrics, clock, _ -> canDispatch);
        driver = new TopologyTestDriver(RouterTopology.build(routerContext, stores), settings, START);
    }

    /** Replaces the routes, as a configuration reload does. */
    void reloadRoutes(RoutesConfig routes) {
        liveRoutes.set(RoutingTable.compile(routes, liveRoutes.get().retry(), topics, List.of(), new ArrayList<>()));
    }

    private DestinationStatus destination(String topic) {
        if (destinationError != null) {
            throw destinationError;
        }
        return destinations.getOrDefault(topic, DestinationStatus.writable(1 << 20, 1));
    }

    /** Sends an event in the engine's format. */
    void sendEvent(String id, String name, @Nullable String key) {
        pipe(
                topics.rawEvents(),
                rawHeaders(id, name, key, RecordKind.EVENT),
                key == null ? id : key,
                "payload of " + id);
    }

    /** Sends an event from the given source database. */
    void sendEventFrom(String source, String id, String name, @Nullable String key) {
        Headers headers = rawHeaders(id, name, key, RecordKind.EVENT).toBuilder()
                .put(HeaderName.CE_SOURCE, source)
                .build();
        pipe(topics.rawEvents(), headers, key == null ? id : key, "payload of " + id);
    }

    /** Sends a command in the engine's format. */
    void sendCommand(String id, String name, @Nullable String key, Instant runAt) {
        Headers headers = rawHeaders(id, name, key, RecordKind.COMMAND).toBuilder()
                .put(HeaderName.CE_TIME, clock.instant().toString())
                .put(HeaderName.NOT_BEFORE, runAt.toEpochMilli())
                .build();
        pipe(topics.rawCommands(), headers, key == null ? id : key, "payload of " + id);
    }

    /** Sends a control message for a command. */
    void sendControl(
            String action,
            String id,
            @Nullable String key,
            int revision,
            @Nullable String place,
            @Nullable Instant runAt) {
        Headers.Builder headers = rawHeaders(id, "ship-order", key, RecordKind.CONTROL).toBuilder()
                .put(HeaderName.CE_TIME, clock.instant().toString())
                .put(HeaderName.CONTROL, action)
                .put(HeaderName.TURN, revision)
                .putIfPresent(HeaderName.PLACE, place);
        if (runAt != null) {
            headers.put(HeaderName.NOT_BEFORE, runAt.toEpochMilli());
        }
        pipe(topics.rawCommands(), headers.build(), key == null ? id : key, null);
    }

    /** Sends an executor's reply for a command. */
    void reply(
            RecordKind kind,
            String id,
            @Nullable String key,
            int revision,
            String place,
            Map<HeaderName, String> extraHeaders) {
        Headers.Builder headers = rawHeaders(id, "ship-order", key, kind).toBuilder()
                .put(HeaderName.SEQ, "1:0")
                .put(HeaderName.TURN, revision)
                .put(HeaderName.PLACE, place);
        extraHeaders.forEach(headers::put);
        pipe(topics.retry(Topics.COMMANDS), headers.build(), key == null ? id : key, "payload of " + id);
    }

    public static Headers rawHeaders(String id, String name, @Nullable String key, RecordKind kind) {
        return Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id)
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, "shop/shop")
                .put(HeaderName.CE_TIME, START.toString())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .put(HeaderName.KIND, kind.text())
                .put(HeaderName.SEQ, "1")
                .put(HeaderName.XID, "77")
                .put(HeaderName.PAYLOAD, "inline")
                .build();
    }

    void pipe(String topic, Headers headers, @Nullable String key, @Nullable String value) {
        pipe(topic, headers, key, value, clock.instant());
    }

    public void pipe(String topic, Headers headers, @Nullable String key, @Nullable String value, Instant timestamp) {
        byte[] keyBytes = key == null ? null : Bytes.utf8(key).array();
        byte[] valueBytes = value == null ? null : Bytes.utf8(value).array();
        driver.createInputTopic(topic, new ByteArraySerializer(), new ByteArraySerializer())
                .pipeInput(new TestRecord<>(keyBytes, valueBytes, KafkaHeaders.toKafka(headers), timestamp));
    }

    /** Advances the clock in one step and fires the due timers. */
    void advance(Duration time) {
        clock.advance(time);
        driver.advanceWallClockTime(time);
    }

    /** Advances the clock, and sends the mark that an engine writes at that time. */
    void advanceAndMark(Duration time) {
        advance(time);
        pipe(topics.rawCommands(), Mark.headers("shop/shop", 1, clock.instant().toString()), "mark-0", null);
    }

    /** Returns the records written to a topic since the last read. */
    List<OutputRecord> read(String topic) {
        TestOutputTopic<byte[], byte[]> output = outputs.computeIfAbsent(
                topic,
                name -> driver.createOutputTopic(name, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
        return output.readRecordsToList().stream()
                .map(record -> new OutputRecord(
                        text(record.key()), text(record.value()), KafkaHeaders.fromKafka(record.headers())))
                .toList();
    }

    /** Returns the number of entries in a store. */
    int storeSize(String store) {
        return copyStores().contents.getOrDefault(store, Map.of()).size();
    }

    /** Copies the current store contents, for starting another router. */
    PreloadedStores copyStores() {
        PreloadedStores copy = new PreloadedStores();
        for (String name : List.of("lane", "parked", "due", "past")) {
            KeyValueStore<org.apache.kafka.common.utils.Bytes, byte[]> store = driver.getKeyValueStore(name);
            try (var all = store.all()) {
                all.forEachRemaining(each -> copy.put(name, each.key, each.value));
            }
        }
        return copy;
    }

    /** Returns the timestamps of the records written to a topic since the last read. */
    public List<Instant> readTimestamps(String topic) {
        return driver
                .createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer())
                .readRecordsToList()
                .stream()
                .map(TestRecord::getRecordTime)
                .toList();
    }

    /** Returns the row ids written to a topic since the last read. */
    List<String> readIds(String topic) {
        return read(topic).stream().map(OutputRecord::id).toList();
    }

    private static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : Bytes.of(bytes).utf8();
    }

    private static Path createTempDirectory() {
        try {
            return Files.createTempDirectory("tailrace-router-test-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        driver.close();
        abandon();
    }

    /** Removes the state without closing the topology, which would commit the work of a failed step. */
    void abandon() {
        try {
            Utils.delete(stateDirectory.toFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    record OutputRecord(@Nullable String key, @Nullable String value, Headers headers) {

        String id() {
            return headers.text(HeaderName.CE_ID).orElse("");
        }

        String text(HeaderName name) {
            return headers.text(name).orElse("");
        }
    }
}
