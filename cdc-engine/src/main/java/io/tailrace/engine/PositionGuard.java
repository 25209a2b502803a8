package io.tailrace.engine;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.publish.RivalEngineCheck;
import io.tailrace.engine.publish.StoredPosition;
import io.tailrace.engine.source.SlotLease;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.kafka.read.NewestPosition;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps all engines of one source from capturing while its records are moved, and afterwards lets them continue at the
 * same point of the WAL. Not thread-safe.
 *
 * <p>The lease excludes engines only while this process lives. A {@linkplain Fenced#block blocked} position outlasts a
 * kill: it claims a partition count of 0, which every engine refuses.
 */
public final class PositionGuard implements AutoCloseable {

    private final TailraceConfig config;
    private final SlotLease lease;
    private final List<RawProducer> producers = new ArrayList<>();

    private PositionGuard(TailraceConfig config, SlotLease lease) {
        this.config = config;
        this.lease = lease;
    }

    /**
     * Takes the lease, and changes nothing else.
     *
     * @param config with exactly one source
     * @throws StartRefused if an engine runs
     */
    public static PositionGuard acquire(TailraceConfig config) throws SQLException {
        return new PositionGuard(config, SlotLease.acquire(new SourceConnections(config.source()), config.slot()));
    }

    /** Returns what would now make {@link #acquire} or {@link Fenced#require} refuse. It takes no lease and fences nobody. */
    public static List<String> obstacles(TailraceConfig config) throws SQLException {
        Optional<String> engine = SlotLease.describeHolder(new SourceConnections(config.source()), config.slot())
                .map(holder -> SlotLease.heldMessage(config.slot(), holder));
        Optional<String> missing = NewestPosition.read(config, config.slot()).isEmpty()
                ? Optional.of(noPosition(config))
                : Optional.empty();
        return Stream.concat(engine.stream(), missing.stream()).toList();
    }

    private static String noPosition(TailraceConfig config) {
        return "Source %s has no position in Kafka. Run its engine once, or remove the source from the configuration"
                .formatted(config.source().name());
    }

    /**
     * Fences the last engine on the cluster of this guard's configuration, also one in Kafka Connect.
     *
     * @throws StartRefused if the engine of another database is writing the position
     */
    public Fenced fence() throws SQLException {
        new RivalEngineCheck(config).beforeReplacing();
        return fenceOn(config);
    }

    /**
     * Like {@link #fence}, for a cluster to which no engine has written yet.
     *
     * @param cluster the same source with other Kafka settings. The engine's topics must exist there.
     */
    public Fenced fenceOn(TailraceConfig cluster) throws SQLException {
        EngineTopics topics = new EngineTopics(cluster);
        EngineTopics.TopicIds ids = topics.ids();
        lease.verifyHeld();
        RawProducer producer = topics.createProducer();
        producers.add(producer);
        producer.initTransactions();
        return new Fenced(producer, ids, producer.takeOver());
    }

    /** The position on one cluster, which only this guard can now write. */
    public final class Fenced {

        private final RawProducer producer;
        private final EngineTopics.TopicIds ids;
        private Optional<WalPosition> position;
        private boolean isBlocked;

        private Fenced(RawProducer producer, EngineTopics.TopicIds ids, Optional<StoredPosition> stored) {
            this.producer = producer;
            this.ids = ids;
            this.position = stored.map(StoredPosition::position);
            this.isBlocked = stored.filter(StoredPosition::isBlocked).isPresent();
        }

        public Optional<WalPosition> position() {
            return position;
        }

        /** @throws StartRefused if the source has no position */
        public WalPosition require() {
            return position.orElseThrow(() -> new StartRefused(noPosition(config)));
        }

        public boolean isBlocked() {
            return isBlocked;
        }

        public EngineTopics.TopicIds topicIds() {
            return ids;
        }

        /** Stores a position with which every engine and every recovery refuses. */
        public void block(WalPosition blocked) throws SQLException {
            write(blocked, StoredPosition.BLOCKED);
        }

        /**
         * Stores a position from which engines with this partition count continue. Raise its epoch if their records
         * will get other offsets than before, so that new rows stay behind waiting ones.
         */
        public void open(WalPosition next, int partitions) throws SQLException {
            write(next, partitions);
        }

        private void write(WalPosition next, int partitions) throws SQLException {
            lease.verifyHeld();
            producer.commit(next, partitions);
            position = Optional.of(next);
            isBlocked = partitions == StoredPosition.BLOCKED;
        }
    }

    @Override
    public void close() {
        try (lease) {
            producers.forEach(RawProducer::close);
        }
    }
}
