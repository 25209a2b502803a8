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

/** The topology at work: its threads, from the start to the end, through outages. */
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
     * Starts it.
     *
     * @param admin the caller's, to be closed after this
     * @param destinations watched; they hear of refusals, and close the intake during outages
     * @param firstOffsets of topics that come while the group has members
     * @param wouldStart throws {@link io.tailrace.contract.StartRefused} if a start would be refused now
     * @param state hears what the topology is doing, from its threads
     * @throws io.tailrace.contract.StartRefused if stores cannot be kept on this machine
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

    /** Ends every wait, then the threads; what is in an open transaction begins anew elsewhere. */
    @Override
    public void close() {
        outages.close();
        journalCheck.close();
        if (streams.close(STOP_TIMEOUT)) {
            saveOffsets.run();
        } else {
            LOG.warn(
                    "Router did not stop within {} s; its open transaction ends by its timeout",
                    STOP_TIMEOUT.toSeconds());
        }
    }

    private void changed(KafkaStreams.State now) {
        switch (now) {
            case RUNNING -> {
                outages.over();
                state.accept(State.READY, "");
            }
            case REBALANCING -> state.accept(State.STARTING, "partitions are shared out and stores restored");
            case ERROR -> state.accept(State.FAILED, "every thread has ended");
            default -> LOG.debug("Kafka Streams is {}", now);
        }
    }
}
