package io.tailrace.router.topology;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.config.EngineConfig;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.HttpConfig;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.decide.LiveRoutes;
import io.tailrace.router.decide.Routes;
import io.tailrace.router.decode.Door;
import io.tailrace.router.deliver.LetterForm;
import io.tailrace.router.deliver.Redaction;
import io.tailrace.router.flow.Assembly;
import io.tailrace.router.flow.RowRules;
import io.tailrace.router.lane.LaneLimits;
import io.tailrace.router.observe.RouterMetrics;
import io.tailrace.testkit.MutableClock;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * The router's real topology, one task of it, record by record and tick by tick. Each is a transaction: it commits, or the router dies of
 * it and begins anew with what had committed. In this package because the topology is put together here.
 */
public final class SimulatedRouter implements AutoCloseable {

    /** A subscription whose lanes it has. */
    public static final String SUBSCRIPTION = "billing";

    /** Of a changelog that says nothing else. */
    private static final long DEFAULT_TOMBSTONE_MILLIS = Duration.ofDays(1).toMillis();

    private static final Topics TOPICS = new Topics(new Namespace("shop"));

    private static final Pattern OF_SUBSCRIPTIONS = RouterTopology.retryOfSubscriptions(TOPICS);

    /** No history reads them, and registering them is slow. */
    private static final RouterMetrics METRICS = new RouterMetrics(new SimpleMeterRegistry());

    private static final RetryPolicy RETRY = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(300), 5);

    /**
     * What an operator may have changed between two lives.
     *
     * @param laneRows limit of a lane
     * @param maxMessageBytes {@code topics.max-message-bytes}
     * @param atLeastOnce {@code router.guarantee}
     */
    public record Setup(int laneRows, int maxMessageBytes, boolean atLeastOnce) {}

    /** A record that the router has read or written. */
    public record Sent(
            String topic, @Nullable Bytes key, @Nullable Bytes value, Headers headers) {

        /** Whether this is an event on its destination topic. */
        public boolean isDelivery() {
            return topic.startsWith(TOPICS.defaultDestination(""))
                    && !topic.endsWith(".dlq")
                    && !topic.endsWith(".retry");
        }
    }

    /** The transaction was aborted; the router runs again, and what it was given comes again. */
    public static final class Died extends RuntimeException {
        private static final long serialVersionUID = 1;

        Died(Throwable cause) {
            super(cause);
        }
    }

    private final MutableClock clock;
    private final SimulatedBroker broker;
    private final LiveRoutes routes =
            new LiveRoutes(compile(new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of())));
    private final Path directory;
    private final StoreContents stores;
    private Setup setup;
    private Properties settings = new Properties();
    private @Nullable TopologyTestDriver driver;
    private StoreContents.@Nullable Directory old;

    /** @param directory of its own */
    public SimulatedRouter(MutableClock clock, SimulatedBroker broker, Path directory, Setup setup) {
        this.clock = clock;
        this.broker = broker;
        this.directory = directory;
        this.stores = new StoreContents(clock::millis);
        this.setup = setup;
    }

    public static Topics topics() {
        return TOPICS;
    }

    /** Reloads the routes without a restart. */
    public void reload(RoutesConfig next) {
        routes.become(compile(next));
    }

    private static Routes compile(RoutesConfig config) {
        List<String> problems = new ArrayList<>();
        Routes compiled = Routes.compile(config, RETRY, TOPICS, List.of(), problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(problems.toString());
        }
        return compiled;
    }

    /** Takes the next record of a topic. */
    public List<Sent> take(Sent record, long offset) {
        return commit(() -> pipe(record, offset));
    }

    private TopologyTestDriver pipe(Sent record, long offset) {
        TopologyTestDriver running = running();
        offset(running, record.topic()).set(offset);
        running.createInputTopic(record.topic(), new ByteArraySerializer(), new ByteArraySerializer())
                .pipeInput(new TestRecord<>(
                        array(record.key()), array(record.value()), KafkaHeaders.to(record.headers()), clock.millis()));
        return running;
    }

    /** So much time has passed on its clock, and its timers get their chance. */
    public List<Sent> tick(Duration passed) {
        return commit(() -> {
            TopologyTestDriver running = running();
            running.advanceWallClockTime(passed);
            return running;
        });
    }

    /** Ends it between two transactions; it begins anew when it is next asked, perhaps with another setup. */
    public void restart(Setup next) {
        close();
        broker.routerRestarts();
        setup = next;
    }

    public Setup setup() {
        return setup;
    }

    /** Another instance goes on with its tasks; its directory stays where it is. */
    public void leave() {
        restart(setup);
        old = stores.copy();
    }

    /** The instance that had left gets its tasks back. */
    public void comeBack() {
        StoreContents.Directory left = old;
        if (left != null) {
            restart(setup);
            configure();
            long age = clock.millis() - left.at();
            long tombstones =
                    number(StreamsConfig.topicPrefix(TopicConfig.DELETE_RETENTION_MS_CONFIG), DEFAULT_TOMBSTONE_MILLIS);
            // Kafka Streams deletes an older directory and restores the stores from their changelogs.
            if (age <= LocalState.oldest(tombstones).toMillis()) {
                stores.startOn(left, tombstones);
            }
            old = null;
        }
    }

    /** Dies while it writes, without a transaction: one changelog has its writes, the others have not. */
    public void takeTorn(Sent record, long offset, String store) {
        try {
            pipe(record, offset);
            stores.commitOnly(store);
        } finally {
            stores.abort();
            abandon();
        }
    }

    /** What stands in the stores of rows that wait. */
    public String waiting() {
        return Stream.of(RouterTopology.LANE_STORE, RouterTopology.PARKED_STORE, RouterTopology.DUE_STORE)
                .filter(name -> stores.entries(name) > 0)
                .map(name -> name + "=" + stores.entries(name))
                .reduce((left, right) -> left + " " + right)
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

    private List<Sent> commit(Supplier<TopologyTestDriver> work) {
        try {
            List<Sent> sent = sent(work.get());
            long most = number(StreamsConfig.producerPrefix(ProducerConfig.MAX_REQUEST_SIZE_CONFIG), Long.MAX_VALUE);
            if (stores.largestWrite() > most) {
                throw new IllegalStateException(
                        "RecordTooLargeException: %d bytes for a changelog, max.request.size is %d"
                                .formatted(stores.largestWrite(), most));
            }
            broker.accept(sent);
            stores.commit();
            return sent;
        } catch (RuntimeException died) {
            stores.abort();
            abandon();
            throw new Died(died);
        }
    }

    /** What a broken task throws when it is closed says nothing new. */
    private void abandon() {
        try {
            close();
        } catch (RuntimeException broken) {
            driver = null;
        }
    }

    private TopologyTestDriver running() {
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

    private long number(String key, long otherwise) {
        Object value = settings.get(key);
        return value == null ? otherwise : Long.parseLong(value.toString());
    }

    private TopologyTestDriver start() {
        configure();
        Topics topics = topics();
        Decider decider = new Decider(routes, broker);
        RowRules rules = new RowRules(
                new Door(setup.maxMessageBytes()),
                new LaneLimits(setup.laneRows(), 1 << 30, 1_000),
                new Redaction(RedactConfig.NONE.secrets(), topics, setup.maxMessageBytes(), false, List.of()),
                new LetterForm(setup.maxMessageBytes() + TopicsConfig.OVERHEAD_BYTES, false));
        Assembly assembly = new Assembly(topics, List.of(SUBSCRIPTION), decider, rules, METRICS, clock);
        return new TopologyTestDriver(RouterTopology.of(assembly, stores), settings, Instant.ofEpochMilli(0));
    }

    private static List<Sent> sent(TopologyTestDriver running) {
        List<Sent> sent = new ArrayList<>();
        for (String topic : running.producedTopicNames()) {
            if (!topic.endsWith("-changelog")) {
                running.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer())
                        .readRecordsToList()
                        .forEach(record -> sent.add(new Sent(
                                topic,
                                record.key() == null ? null : Bytes.of(record.key()),
                                record.value() == null ? null : Bytes.of(record.value()),
                                KafkaHeaders.from(record.headers()))));
            }
        }
        return sent;
    }

    /** Each life of the driver counts from 0; the offset of a row is its place. */
    @SuppressWarnings("unchecked")
    private static AtomicLong offset(TopologyTestDriver running, String topic) {
        try {
            Field offsets = TopologyTestDriver.class.getDeclaredField("offsetsByTopicOrPatternPartition");
            offsets.setAccessible(true);
            var byPartition = (Map<TopicPartition, AtomicLong>) offsets.get(running);
            // The topics of subscriptions are read by a pattern, and share its offsets.
            String source = OF_SUBSCRIPTIONS.matcher(topic).matches() ? OF_SUBSCRIPTIONS.pattern() : topic;
            return Objects.requireNonNull(byPartition.get(new TopicPartition(source, 0)), topic);
        } catch (ReflectiveOperationException changed) {
            throw new IllegalStateException("the test driver of this release keeps its offsets elsewhere", changed);
        }
    }

    private static byte @Nullable [] array(@Nullable Bytes bytes) {
        return bytes == null ? null : bytes.array();
    }

    private TailraceConfig config() {
        return new TailraceConfig(
                new Namespace("shop"),
                new SourceConfig("localhost", 5432, "shop", "tailrace", Secret.of(""), "disable", TableNames.DEFAULT),
                new KafkaConfig("nowhere:9092", Map.of()),
                new TopicsConfig(1, 1, 1, true, setup.maxMessageBytes(), Duration.ofDays(14)),
                new EngineConfig(
                        Duration.ofMillis(10), 4096, 32768, 64 << 20, Duration.ofSeconds(5), Duration.ofSeconds(5)),
                new RouterConfig(
                        new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()),
                        RETRY,
                        setup.atLeastOnce()
                                ? RouterConfig.Guarantee.AT_LEAST_ONCE
                                : RouterConfig.Guarantee.EXACTLY_ONCE,
                        Duration.ofMillis(20),
                        1,
                        directory,
                        "router-1"),
                new ExecutorConfig(
                        4,
                        RetryPolicy.COMMANDS,
                        Map.of(),
                        Duration.ofSeconds(60),
                        ExecutorConfig.MissingHandler.DEAD,
                        Duration.ofSeconds(10)),
                new HttpConfig(false, "127.0.0.1", 0));
    }
}
