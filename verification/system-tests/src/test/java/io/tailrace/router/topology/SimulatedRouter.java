package io.tailrace.router.topology;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.ControlAction;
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
import io.tailrace.router.routing.ReloadableRoutes;
import io.tailrace.router.routing.RoutingDecider;
import io.tailrace.router.routing.RoutingTable;
import io.tailrace.router.routing.Subscribers;
import io.tailrace.router.state.StateSplit;
import io.tailrace.router.streams.RouterStateDirectory;
import io.tailrace.router.streams.StreamsSettings;
import io.tailrace.testkit.MutableClock;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.test.TestRecord;
import org.jspecify.annotations.Nullable;

/**
 * Runs one task of the router's real topology in a {@link TopologyTestDriver}, one record or timer tick at a time.
 *
 * <p>Each call is one transaction. It either commits, or the router crashes and restarts from its committed state.
 */
public final class SimulatedRouter implements AutoCloseable {

    /** Name of the only subscription. */
    public static final String SUBSCRIPTION = "billing";

    /** The pattern of its events. */
    public static final String SUBSCRIBED = "c.*";

    /** The routes alone decide whether a dead letter of the router stops its key. */
    private static final Map<Enrollments.Key, Enrollment> ENROLLED = Map.of(
            new Enrollments.Key(SUBSCRIPTION, "shop"),
            new Enrollment(
                    SUBSCRIPTION,
                    OnDeadLetter.CONTINUE,
                    Map.of(SUBSCRIBED, Enrollment.Span.ADDED),
                    Patterns.NONE,
                    true,
                    Optional.empty()));

    /** Kafka's default for {@code delete.retention.ms}. */
    private static final long DEFAULT_TOMBSTONE_MILLIS = Duration.ofDays(1).toMillis();

    private static final Topics TOPICS = new Topics(new Namespace("shop"));

    private static final Pattern REPLY_TOPICS = RouterTopology.replyPattern(TOPICS);

    /** Shared, because registering metrics is slow and no scenario reads them. */
    private static final RouterMetrics METRICS = new RouterMetrics(new SimpleMeterRegistry(), InstantSource.system());

    private static final RetryPolicy RETRY = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(300), 5);

    /** The filter is full with three keys. */
    private static final int DUE_KEY_SLOTS = 4;

    /** A record that the router has read or written. */
    public record TopicRecord(
            String topic, @Nullable Bytes key, @Nullable Bytes value, Headers headers) {

        /** Whether this is an event on its destination topic. */
        public boolean isDelivery() {
            return topic.startsWith(TOPICS.defaultDestination(""))
                    && !topic.endsWith(".dlq")
                    && !topic.endsWith(".retry");
        }
    }

    /** Thrown when the router crashed and its transaction was aborted. The caller must supply the same input again. */
    public static final class RouterCrashedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        RouterCrashedException(Throwable cause) {
            super(cause);
        }
    }

    private final MutableClock clock;
    private final SimulatedBroker broker;
    private final SimulatedContracts contracts;
    private final ReloadableRoutes routes;
    private final Path directory;
    private final SimulatedStores stores;
    private int maxMessageBytes;
    private List<String> subscriptions = List.of(SUBSCRIPTION);
    private Properties settings = new Properties();
    private @Nullable TopologyTestDriver driver;
    private SimulatedStores.@Nullable DirectorySnapshot staleDirectory;

    /** @param directory state directory for this router alone */
    public SimulatedRouter(MutableClock clock, SimulatedBroker broker, Path directory, int maxMessageBytes) {
        this(
                clock,
                broker,
                directory,
                maxMessageBytes,
                new SimulatedContracts(),
                new ReloadableRoutes(compile(new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()))));
    }

    private SimulatedRouter(
            MutableClock clock,
            SimulatedBroker broker,
            Path directory,
            int maxMessageBytes,
            SimulatedContracts contracts,
            ReloadableRoutes routes) {
        this.contracts = contracts;
        this.routes = routes;
        this.clock = clock;
        this.broker = broker;
        this.directory = directory;
        this.stores = new SimulatedStores(clock::millis);
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Returns the empty task of an added partition, which shares this task's routes and contracts. */
    public SimulatedRouter newTask(int partition) {
        return new SimulatedRouter(
                clock, broker, directory.resolve("task-" + partition), maxMessageBytes, contracts, routes);
    }

    /** Whether the task is stopped and has no waiting rows, so that no timer of it can fire. */
    public boolean isAsleep() {
        return driver == null && describeWaitingRows().isEmpty();
    }

    /**
     * Hands this stopped task's entries to the tasks that the split chooses.
     *
     * @param tasks all tasks, by their new partition
     * @param maxMoves after how many moved entries the split is killed
     */
    public void split(StateSplit split, List<SimulatedRouter> tasks, int maxMoves) {
        stores.entries(RouterTopology.WAITING_STORE)
                .forEach((key, row) -> split.learn(Bytes.of(key.get()), Bytes.of(row)));
        Stream.of(StateSplit.Store.values())
                .flatMap(store -> stores.entries(nameOf(store)).entrySet().stream()
                        .map(entry -> split.split(store, Bytes.of(entry.getKey().get()), Bytes.of(entry.getValue()))))
                .filter(writes -> !writes.isEmpty())
                .limit(maxMoves)
                .flatMap(List::stream)
                .toList()
                .forEach(write -> tasks.get(write.partition())
                        .stores
                        .append(
                                nameOf(write.store()),
                                org.apache.kafka.common.utils.Bytes.wrap(
                                        write.key().array()),
                                Optional.ofNullable(array(write.value()))));
    }

    private static String nameOf(StateSplit.Store store) {
        return store.name().toLowerCase(Locale.ROOT);
    }

    /** Drops the stale state directory, as a router does that meets another cluster. */
    public void dropStaleDirectory() {
        staleDirectory = null;
    }

    public static Topics topics() {
        return TOPICS;
    }

    public SimulatedContracts contracts() {
        return contracts;
    }

    /** Reloads the routes without a restart. */
    public void reload(RoutesConfig next) {
        routes.set(compile(next));
    }

    private static RoutingTable compile(RoutesConfig config) {
        List<String> problems = new ArrayList<>();
        RoutingTable compiled = RoutingTable.compile(config, RETRY, TOPICS, List.of(), problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(problems.toString());
        }
        return compiled;
    }

    /** Processes one input record and returns the committed output. */
    public List<TopicRecord> process(TopicRecord record, long offset) {
        return commit(() -> pipe(record, offset));
    }

    private TopologyTestDriver pipe(TopicRecord record, long offset) {
        TopologyTestDriver running = ensureStarted();
        offsetCounter(running, record.topic()).set(offset);
        running.createInputTopic(record.topic(), new ByteArraySerializer(), new ByteArraySerializer())
                .pipeInput(new TestRecord<>(
                        array(record.key()),
                        array(record.value()),
                        KafkaHeaders.toKafka(record.headers()),
                        clock.millis()));
        return running;
    }

    /** Advances the driver's wall clock, fires due timers and returns the committed output. */
    public List<TopicRecord> tick(Duration elapsed) {
        return commit(() -> {
            TopologyTestDriver running = ensureStarted();
            running.advanceWallClockTime(elapsed);
            return running;
        });
    }

    /** Stops the router between two transactions. It starts with the given settings on its next use. */
    public void restart(int next) {
        close();
        broker.onRouterRestart();
        maxMessageBytes = next;
    }

    /** Deletes the subscription's state, as a router without it does on request, and then configures it again. */
    public void forgetSubscription() {
        subscriptions = List.of();
        restart(maxMessageBytes);
        Headers request = Headers.builder()
                .put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, ControlAction.FORGET.text())
                .put(HeaderName.SUBSCRIPTION, SUBSCRIPTION)
                .build();
        process(new TopicRecord(TOPICS.retry(Topics.EVENTS), Bytes.utf8("forget"), null, request), 0);
        subscriptions = List.of(SUBSCRIPTION);
        restart(maxMessageBytes);
    }

    public int maxMessageBytes() {
        return maxMessageBytes;
    }

    /** Hands the task to another instance and keeps a snapshot of the old instance's state directory. */
    public void moveToOtherInstance() {
        restart(maxMessageBytes);
        staleDirectory = stores.snapshot();
    }

    /** Hands the task back to the old instance, whose state directory is now stale. */
    public void moveBack() {
        SimulatedStores.DirectorySnapshot previous = staleDirectory;
        if (previous != null) {
            restart(maxMessageBytes);
            configure();
            long age = clock.millis() - previous.timeMillis();
            long tombstones = longSetting(
                    StreamsConfig.topicPrefix(TopicConfig.DELETE_RETENTION_MS_CONFIG), DEFAULT_TOMBSTONE_MILLIS);
            // Kafka Streams deletes an older directory and restores the stores from their changelogs.
            if (age <= RouterStateDirectory.maxStoreAge(tombstones).toMillis()) {
                stores.restoreFrom(previous, tombstones);
            }
            staleDirectory = null;
        }
    }

    /** Returns the entry counts of the stores for waiting rows, or an empty string if all are empty. */
    public String describeWaitingRows() {
        return Stream.of(RouterTopology.LANE_STORE, RouterTopology.WAITING_STORE, RouterTopology.DUE_STORE)
                .filter(name -> stores.entryCount(name) > 0)
                .map(name -> name + "=" + stores.entryCount(name))
                .reduce((previous, next) -> previous + " " + next)
                .orElse("");
    }

    @Override
    public void close() {
        TopologyTestDriver running = driver;
        driver = null;
        if (running != null) {
            running.close();
        }
    }

    private List<TopicRecord> commit(Supplier<TopologyTestDriver> work) {
        try {
            List<TopicRecord> sent = readOutput(work.get());
            long maxRequestSize =
                    longSetting(StreamsConfig.producerPrefix(ProducerConfig.MAX_REQUEST_SIZE_CONFIG), Long.MAX_VALUE);
            if (stores.largestWrite() > maxRequestSize) {
                throw new IllegalStateException(
                        "RecordTooLargeException: %d bytes for a changelog, max.request.size is %d"
                                .formatted(stores.largestWrite(), maxRequestSize));
            }
            broker.accept(sent);
            stores.commit();
            return sent;
        } catch (RuntimeException e) {
            stores.abort();
            closeQuietly();
            throw new RouterCrashedException(e);
        }
    }

    /** Closes a failed task. An exception from closing only repeats the original failure. */
    private void closeQuietly() {
        try {
            close();
        } catch (RuntimeException _) {
            driver = null;
        }
    }

    private TopologyTestDriver ensureStarted() {
        TopologyTestDriver running = driver;
        if (running == null) {
            running = start();
            driver = running;
        }
        return running;
    }

    private void configure() {
        settings = StreamsSettings.of(config());
    }

    private long longSetting(String key, long defaultValue) {
        Object value = settings.get(key);
        return value == null ? defaultValue : Long.parseLong(value.toString());
    }

    private TopologyTestDriver start() {
        configure();
        Topics topics = topics();
        RoutingDecider decider = new RoutingDecider(
                routes,
                broker,
                contracts.newCheck(METRICS, clock),
                new Subscribers(topics.namespace(), List.of(), () -> ENROLLED));
        RowPolicies rules = new RowPolicies(
                new InputLimits(maxMessageBytes),
                new RecordRedactor(RedactConfig.NONE.secrets(), topics, maxMessageBytes, false),
                new DeadLetterFormat(maxMessageBytes + TopicsConfig.OVERHEAD_BYTES, false));
        RouterContext routerContext = new RouterContext(
                        topics, subscriptions, decider, rules, METRICS, clock, _ -> true)
                .withDueKeySlots(DUE_KEY_SLOTS);
        return new TopologyTestDriver(RouterTopology.build(routerContext, stores), settings, Instant.ofEpochMilli(0));
    }

    private static List<TopicRecord> readOutput(TopologyTestDriver running) {
        List<TopicRecord> sent = new ArrayList<>();
        for (String topic : running.producedTopicNames()) {
            if (!topic.endsWith("-changelog")) {
                running.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer())
                        .readRecordsToList()
                        .forEach(record -> sent.add(new TopicRecord(
                                topic,
                                record.key() == null ? null : Bytes.of(record.key()),
                                record.value() == null ? null : Bytes.of(record.value()),
                                KafkaHeaders.fromKafka(record.headers()))));
            }
        }
        return sent;
    }

    /**
     * Returns the driver's offset counter. Each new driver starts at 0, but offsets must continue because they order
     * the rows.
     */
    @SuppressWarnings("unchecked")
    private static AtomicLong offsetCounter(TopologyTestDriver running, String topic) {
        try {
            Field offsets = TopologyTestDriver.class.getDeclaredField("offsetsByTopicOrPatternPartition");
            offsets.setAccessible(true);
            var byPartition = (Map<TopicPartition, AtomicLong>) offsets.get(running);
            // The retry topics of commands and subscriptions are read by a pattern, and share its offsets.
            String source = REPLY_TOPICS.matcher(topic).matches() ? REPLY_TOPICS.pattern() : topic;
            return Objects.requireNonNull(byPartition.get(new TopicPartition(source, 0)), topic);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "TopologyTestDriver's offset field has changed; adapt this method to the new Kafka version", e);
        }
    }

    private static byte @Nullable [] array(@Nullable Bytes bytes) {
        return bytes == null ? null : bytes.array();
    }

    private TailraceConfig config() {
        return ConfigReader.readOrThrow(Map.of(
                        "namespace", "shop",
                        "source", Map.of("database", "shop", "user", "tailrace", "sslmode", "disable"),
                        "kafka", Map.of("bootstrap-servers", "nowhere:9092"),
                        "topics",
                                Map.of(
                                        "partitions", 1,
                                        "replication", 1,
                                        "min-insync-replicas", 1,
                                        "raw-retention", "14d",
                                        "max-message-bytes", maxMessageBytes),
                        "engine", Map.of("poll-interval", "10ms", "max-batch-size", 4096, "max-queue-size", 32768),
                        "executor", Map.of("workers", 4, "stop-timeout", "10s", "on-missing-handler", "dead"),
                        "http", Map.of("enabled", false, "port", 0)))
                .with(new RouterConfig(
                        new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()),
                        RETRY,
                        Optional.of(Duration.ofMillis(20)),
                        1,
                        directory,
                        "router-1",
                        false));
    }
}
