package io.tailrace.router.streams;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.offsets.CheckpointWriter;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.router.destination.DestinationMonitor;
import io.tailrace.router.destination.IntakeGate;
import io.tailrace.router.flow.RouterContext;
import io.tailrace.router.topology.RouterClientSupplier;
import io.tailrace.router.topology.RouterOffsetInitializer;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.router.topology.StreamThreadFailureHandler;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaClientSupplier;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsException;
import org.apache.kafka.streams.processor.internals.TaskExecutionMetadata;
import org.apache.kafka.streams.processor.internals.TopologyMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops the router's {@link KafkaStreams} instance and reports its health. */
public final class RunningTopology implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RunningTopology.class);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    private final TailraceConfig config;
    private final KafkaStreams streams;
    private final StreamThreadFailureHandler failureHandler;
    private final RouterStateDirectory stateDirectory;
    private final BackgroundLoop checks;
    private final Runnable saveOffsets;
    private final BiConsumer<State, String> healthListener;
    private volatile boolean isStopping;

    /**
     * Starts the stream threads.
     *
     * @param admin closed by the caller, after this object
     * @param destinations tracks rejected records and pauses consumption during outages
     * @param offsetInitializer initializes topics that are added while the group has members
     * @param startupCheck repeats the startup checks; throws {@link io.tailrace.contract.StartRefused} if they fail
     * @param healthListener receives health changes, on the stream threads and a background thread
     * @throws io.tailrace.contract.StartRefused if the state directory is unusable
     */
    public RunningTopology(
            RouterContext dependencies,
            TailraceConfig config,
            Admin admin,
            DestinationMonitor destinations,
            RouterOffsetInitializer offsetInitializer,
            Runnable startupCheck,
            BiConsumer<State, String> healthListener) {
        // After a standby, this router's own threads may still hold the directory.
        StoppingRouters.requireNone(config);
        this.config = config;
        this.healthListener = healthListener;
        this.saveOffsets = () -> CheckpointWriter.saveAtShutdown(
                config, List.of(new OffsetCheckpoint(config, config.namespace().routerApplicationId())));
        this.failureHandler = new StreamThreadFailureHandler(
                startupCheck,
                new RouterGroupMembership(admin, config)::removeMember,
                healthListener,
                () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        this.stateDirectory = RouterStateDirectory.prepare(config);
        Properties settings = StreamsSettings.of(config);
        settings.put(
                StreamsConfig.STATE_CLEANUP_DIR_MAX_AGE_MS_CONFIG,
                RouterStateDirectory.maxStoreAge(admin, RouterTopology.changelogs(config))
                        .toMillis());
        Collection<TopicDescription> operations = AdminCalls.describeExisting(
                        admin, List.of(config.topicNames().operations()))
                .values();
        IntakeGate gate = destinations.gate();
        try {
            this.streams = new PausableStreams(
                    RouterTopology.build(dependencies),
                    settings,
                    new RouterClientSupplier(
                            gate,
                            () -> isStopping,
                            destinations.rejections(),
                            destinations.registry(),
                            failureHandler,
                            offsetInitializer,
                            gate.throttling(),
                            config));
        } catch (StreamsException e) {
            throw stateDirectory.translateError(e);
        }
        streams.setUncaughtExceptionHandler(failureHandler);
        streams.setStateListener((newState, _) -> onStateChange(newState));
        gate.attach(streams);
        try {
            // Kafka Streams has locked the directory by now.
            operations.forEach(topic -> stateDirectory.bindTo(topic.topicId(), streams::cleanUp));
            stateDirectory.discardAfterCrash(streams::cleanUp);
            streams.start();
        } catch (RuntimeException e) {
            closeStreams(CloseOptions.timeout(Duration.ZERO));
            throw e;
        }
        stateDirectory.restoreModifiedTimes();
        this.checks = BackgroundTasks.start("offset journal", CHECK_INTERVAL, CHECK_INTERVAL, () -> {
            addMissingThreads();
            offsetInitializer.journal().ensure(admin);
        });
    }

    /**
     * A failed thread creates the clients of its replacement, which throws while DNS or the login server is down. Kafka
     * Streams then goes on without the thread, and keeps its state even if no thread is left. The failed thread must not
     * wait instead, because it holds its transaction and its partitions until it ends.
     */
    private void addMissingThreads() {
        try {
            int missing = config.router().threads()
                    - streams.metadataForLocalThreads().size();
            for (int i = 0; i < missing && streams.state().isRunningOrRebalancing(); i++) {
                streams.addStreamThread();
            }
        } catch (KafkaException e) {
            LOG.debug("Failed to replace a stream thread; will retry", e);
            healthListener.accept(State.WAITING, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Stops the threads, leaves the group so that other routers take over at once, and saves the offset checkpoint. The
     * next partition owner repeats any uncommitted work.
     */
    @Override
    public void close() {
        failureHandler.close();
        checks.close();
        isStopping = true;
        if (closeStreams(CloseOptions.timeout(STOP_TIMEOUT)
                .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP))) {
            stateDirectory.recordCleanStop();
            saveOffsets.run();
        } else {
            LOG.warn("Router did not stop within {} s; its open transaction will be aborted", STOP_TIMEOUT.toSeconds());
        }
    }

    /** Returns false if threads still run after the timeout. They then end in the background. */
    private boolean closeStreams(CloseOptions options) {
        StoppingRouters.add(config);
        boolean hasStopped = streams.close(options);
        if (hasStopped) {
            StoppingRouters.remove(config);
        }
        return hasStopped;
    }

    private void onStateChange(KafkaStreams.State newState) {
        if (newState.hasCompletedShutdown()) {
            StoppingRouters.remove(config);
        }
        switch (newState) {
            case RUNNING -> {
                failureHandler.onRunning();
                healthListener.accept(State.READY, "");
            }
            case REBALANCING ->
                healthListener.accept(State.STARTING, "rebalancing partitions and restoring state stores");
            case ERROR -> healthListener.accept(State.FAILED, "all stream threads have failed");
            default -> LOG.debug("Kafka Streams is {}", newState);
        }
    }

    /**
     * Kafka Streams with a pause that stops records and timers, while stores are still restored.
     *
     * <p>The ordinary pause also stops the state updater. That throws when it resumes a standby task ("The changelog
     * reader is not restoring active tasks"), which would fail the threads at the end of every outage. Threads and
     * updater read the same set of paused topologies, so this class gives the threads a set of their own.
     */
    static final class PausableStreams extends KafkaStreams {

        private final Set<String> paused = ConcurrentHashMap.newKeySet();
        private final boolean hasOwnPause;

        PausableStreams(Topology topology, Properties settings, KafkaClientSupplier clients) {
            super(topology, settings, clients, new MonotonicTime(Time.SYSTEM));
            this.hasOwnPause = installOwnPause();
        }

        private boolean installOwnPause() {
            try {
                Field field = TaskExecutionMetadata.class.getDeclaredField("pausedTopologies");
                field.setAccessible(true);
                field.set(topologyMetadata.taskExecutionMetadata(), paused);
                return true;
            } catch (ReflectiveOperationException | RuntimeException e) {
                LOG.info(
                        "With this release of Kafka Streams, threads may be replaced after an outage: {}",
                        e.toString());
                return false;
            }
        }

        @Override
        public void pause() {
            if (hasOwnPause) {
                paused.add(TopologyMetadata.UNNAMED_TOPOLOGY);
            } else {
                super.pause();
            }
        }

        @Override
        public void resume() {
            paused.clear();
            super.resume();
        }
    }
}
