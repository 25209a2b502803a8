package io.tailrace.console.data;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.ConsoleConnections;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetterCatalog;
import io.tailrace.operations.deadletter.DeadLetterSurvey;
import io.tailrace.operations.progress.KafkaWatch;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.work.PendingCommands.Scan;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;

/**
 * The data that all console pages share: the configuration, the dead letter index and cached query results. One thread
 * reads each database for the lists. Thread-safe.
 */
public final class Backend implements AutoCloseable {

    private static final int MAX_SNAPSHOTS = 128;
    private static final int KAFKA_THREADS = 4;
    private static final int MAX_QUEUED_READS = 32;

    private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(3);

    private final boolean showPayloads;
    private final Clock clock;
    private final DeadLetterAdmin deadLetters;
    private final KafkaWatch watch;
    private final Snapshot<TailraceConfig> discovered;
    private volatile TailraceConfig current;
    private final ConsoleConnections connections = new ConsoleConnections();
    private final ExecutorService kafka = workers(KAFKA_THREADS);
    private final ExecutorService scans = workers(1);
    private final Map<String, ExecutorService> databases = new HashMap<>();
    private final Map<List<?>, Snapshot<?>> snapshots = new LinkedHashMap<>(16, 0.75f, true);
    private final List<Runnable> closeActions = new ArrayList<>();

    public Backend(TailraceConfig config, boolean showPayloads, Clock clock) {
        this.current = config;
        this.discovered = new Snapshot<>(() -> discover(config), Snapshot.Pace.KAFKA, kafka, clock);
        this.showPayloads = showPayloads;
        this.clock = clock;
        this.watch = new KafkaWatch(config, clock);
        // The console may share its heap with an application.
        this.deadLetters = new DeadLetterAdmin(config, Runtime.getRuntime().maxMemory() / 4);
    }

    private TailraceConfig discover(TailraceConfig configured) {
        try {
            TailraceConfig found = Discovery.RECORDED.complete(configured);
            current = found;
            return found;
        } catch (KafkaException e) {
            throw new OperationFailedException(Discovery.UNREADABLE, e);
        }
    }

    /** Returns the configuration, with the subscriptions that applications were last seen to have brought. */
    public TailraceConfig config() {
        return current;
    }

    /** Looks for subscriptions in the background. Waits only if a request names a channel that is not known yet. */
    public void refreshConfig(Optional<String> channel) {
        boolean isUnknown =
                channel.filter(name -> !current.channels().contains(name)).isPresent();
        if (isUnknown) {
            discovered.invalidate();
        }
        discovered.get(Deadline.after(isUnknown ? DISCOVERY_TIMEOUT : Duration.ZERO));
    }

    /** Returns the search for subscriptions if it has only ever failed, so that a page can say what it may lack. */
    public Optional<Snapshot<TailraceConfig>> failedDiscovery() {
        Snapshot.State<TailraceConfig> state = discovered.get(Deadline.after(Duration.ZERO));
        return Optional.of(discovered)
                .filter(_ -> state.value().isEmpty() && state.error().isPresent());
    }

    /**
     * @throws IllegalArgumentException if there is no such channel
     * @throws OperationFailedException if Kafka has not said whether there is one
     */
    public void requireChannel(String channel) {
        if (current.channels().contains(channel)) {
            return;
        }
        Snapshot.State<TailraceConfig> state = discovered.get(Deadline.after(Duration.ZERO));
        if (Topics.isSubscriptionName(channel)
                && (state.isLoading() || state.error().isPresent())) {
            throw new OperationFailedException("Kafka has not said whether there is a subscription '%s'. Try again. %s"
                    .formatted(channel, state.error().orElse("")));
        }
        throw new IllegalArgumentException("There is no channel '%s'. Choose one of %s."
                .formatted(channel, String.join(", ", current.channels())));
    }

    public boolean showPayloads() {
        return showPayloads;
    }

    public Clock clock() {
        return clock;
    }

    public DeadLetterAdmin deadLetters() {
        return deadLetters;
    }

    /** For reads only. */
    public OperatorDatabase database(SourceConfig source) {
        return connections.database(source);
    }

    public KafkaWatch watch() {
        return watch;
    }

    /** All dead letters of a known channel in replay order, without payloads. */
    public Snapshot<DeadLetterCatalog> letters(String channel) {
        requireChannel(channel);
        TailraceConfig config = current;
        return fromTopic(
                config.topicNames().deadLetters(channel),
                List.of("letters", channel),
                () -> deadLetters.catalog(channel));
    }

    /** The counts of the dead letters in all channels of a configuration. Unlike {@link #letters}, they need no index. */
    public Snapshot<DeadLetterSurvey> letterCounts(TailraceConfig config) {
        return fromKafka(
                List.of("letter counts", config.channels()),
                watch.onChange(
                        config.channels().stream()
                                .map(config.topicNames()::deadLetters)
                                .toList(),
                        () -> DeadLetterSurvey.read(config, clock),
                        survey -> !survey.hasFailures()));
    }

    /** @param key names the read and all its arguments; equal keys share a snapshot */
    public <T> Snapshot<T> fromDatabase(SourceConfig source, List<?> key, Supplier<T> read) {
        return snapshot(
                List.of(source.name(), key), () -> new Snapshot<>(read, Snapshot.Pace.DATABASE, worker(source), clock));
    }

    /** Like {@link #fromDatabase}, for a scan of the command table. */
    public <T> Snapshot<Scan<T>> fromCommandTable(SourceConfig source, List<?> key, Supplier<Scan<T>> read) {
        return snapshot(
                List.of(source.name(), key),
                () -> new Snapshot<>(
                        read, Snapshot.Pace.TABLE_SCAN, scan -> Optional.of(scan.duration()), worker(source), clock));
    }

    /** Like {@link #fromKafka}, for a result that changes only when the topic has a new record. */
    public <T> Snapshot<T> fromTopic(String topic, List<?> key, Supplier<T> read) {
        return fromKafka(key, watch.onChange(List.of(topic), read, _ -> true));
    }

    /** @param key names the read and all its arguments; equal keys share a snapshot */
    public <T> Snapshot<T> fromKafka(List<?> key, Supplier<T> read) {
        return fromKafka(key, Snapshot.Pace.KAFKA, read);
    }

    public <T> Snapshot<T> fromKafka(List<?> key, Snapshot.Pace pace, Supplier<T> read) {
        return snapshot(key, () -> new Snapshot<>(read, pace, kafka, clock));
    }

    /** For long reads. They run one at a time, and delay no other page. */
    public <T> Snapshot<T> fromScan(List<?> key, Snapshot.Pace pace, Supplier<T> read) {
        return snapshot(key, () -> new Snapshot<>(read, pace, scans, clock));
    }

    /** Makes pages read again, so that they show the effect of an action. */
    public synchronized void invalidate() {
        snapshots.values().forEach(Snapshot::invalidate);
    }

    public synchronized void onClose(Runnable action) {
        closeActions.add(action);
    }

    @Override
    public void close() {
        List<Runnable> actions;
        synchronized (this) {
            actions = List.copyOf(closeActions);
            kafka.shutdownNow();
            scans.shutdownNow();
            databases.values().forEach(ExecutorService::shutdownNow);
        }
        watch.close();
        connections.close();
        actions.forEach(Runnable::run);
    }

    private synchronized Executor worker(SourceConfig source) {
        return databases.computeIfAbsent(source.name(), _ -> workers(1));
    }

    @SuppressWarnings("unchecked") // A key names its read, and so its type.
    private synchronized <T> Snapshot<T> snapshot(List<?> key, Supplier<Snapshot<T>> create) {
        Snapshot<?> found = snapshots.computeIfAbsent(key, _ -> create.get());
        if (snapshots.size() > MAX_SNAPSHOTS) {
            snapshots.remove(snapshots.keySet().iterator().next());
        }
        return (Snapshot<T>) found;
    }

    private static ExecutorService workers(int count) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                count,
                count,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(MAX_QUEUED_READS),
                task -> Daemons.thread("tailrace-console-read", task));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
