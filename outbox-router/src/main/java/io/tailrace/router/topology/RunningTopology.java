package io.tailrace.router.topology;

import io.tailrace.broker.CheckpointWriter;
import io.tailrace.broker.OffsetCheckpoint;
import io.tailrace.broker.PeriodicTask;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.router.flow.Assembly;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops the router's {@link KafkaStreams} instance and reports its health. */
public final class RunningTopology implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RunningTopology.class);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);
    private static final Duration JOURNAL_CHECK = Duration.ofSeconds(10);

    private final KafkaStreams streams;
    private final Outages outages;
    private final PeriodicTask journalCheck;
    private final Runnable saveOffsets;
    private final BiConsumer<State, String> state;

    /**
     * Starts the stream threads.
     *
     * @param admin closed by the caller, after this object
     * @param destinations tracks rejected records and pauses consumption during outages
     * @param firstOffsets initializes topics that are added while the group has members
     * @param wouldStart repeats the startup checks; throws {@link io.tailrace.contract.StartRefused} if they fail
     * @param state receives health changes, on the stream threads
     * @throws io.tailrace.contract.StartRefused if the state directory is unusable
     */
    public RunningTopology(
            Assembly assembly,
            TailraceConfig config,
            Admin admin,
            DestinationWatch destinations,
            FirstOffsets firstOffsets,
            Runnable wouldStart,
            BiConsumer<State, String> state) {
        this.state = state;
        this.saveOffsets = () -> CheckpointWriter.afterStop(
                config, List.of(new OffsetCheckpoint(config, config.namespace().routerApplicationId())));
        this.outages = new Outages(
                wouldStart,
                new Membership(admin, config)::leave,
                state,
                () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        LocalState stores = LocalState.of(config);
        Properties settings = StreamsSettings.of(config);
        settings.put(
                StreamsConfig.STATE_CLEANUP_DIR_MAX_AGE_MS_CONFIG,
                LocalState.oldest(admin, RouterTopology.changelogs(config)).toMillis());
        IntakeGate gate = destinations.gate();
        try {
            this.streams = new KafkaStreams(
                    RouterTopology.of(assembly),
                    settings,
                    new StreamClients(gate, destinations.refusals(), outages, firstOffsets, config),
                    new SteadyTime(Time.SYSTEM));
        } catch (StreamsException failed) {
            throw stores.explain(failed);
        }
        streams.setUncaughtExceptionHandler(outages);
        streams.setStateListener((now, before) -> changed(now));
        gate.attach(streams);
        try {
            streams.start();
        } catch (RuntimeException failed) {
            streams.close(Duration.ZERO);
            throw failed;
        }
        stores.started();
        this.journalCheck = new PeriodicTask(
                "offset journal",
                JOURNAL_CHECK,
                JOURNAL_CHECK,
                () -> firstOffsets.journal().repair(admin));
    }

    /** Stops the threads and saves the offset checkpoint. The next partition owner repeats any uncommitted work. */
    @Override
    public void close() {
        outages.close();
        journalCheck.close();
        if (streams.close(STOP_TIMEOUT)) {
            saveOffsets.run();
        } else {
            LOG.warn("Router did not stop within {} s; its open transaction will time out", STOP_TIMEOUT.toSeconds());
        }
    }

    private void changed(KafkaStreams.State now) {
        switch (now) {
            case RUNNING -> {
                outages.over();
                state.accept(State.READY, "");
            }
            case REBALANCING -> state.accept(State.STARTING, "rebalancing partitions and restoring state stores");
            case ERROR -> state.accept(State.FAILED, "all stream threads have failed");
            default -> LOG.debug("Kafka Streams is {}", now);
        }
    }
}
