package io.tailrace.cli.topics;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.PositionGuard;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.topic.Horizon;
import io.tailrace.kafka.topic.PartitionHistory.State;
import io.tailrace.operations.topics.ClusterCopy;
import io.tailrace.operations.topics.NewCluster;
import io.tailrace.operations.topics.OldCluster;
import io.tailrace.router.topology.RouterTopology;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Moves a stopped installation to another Kafka cluster. The slots stay, and each engine continues at its position with a
 * higher epoch, so no row is published again. It orders the steps, because the parts may not know each other. Single use.
 *
 * <pre>
 * step                                  after a kill        the next run
 * 1 take the leases, check              old cluster works   starts over
 * 2 create topics, block the new one    old cluster works   starts over
 * 3 block the old one, check, plan      both refuse         checks again, and unblocks the old one if that fails
 * 4 copy, set offsets, compare          both refuse         continues at its cursors
 * 5 close the old one for good          both refuse         goes on with 6
 * 6 store generations and horizons,     parts refuse, until keeps each position that is open, because
 *   open positions, then the count      the last write      an engine may have advanced it
 * </pre>
 */
public final class ClusterMove {

    /** A row's insert time may be taken from its id, and then differs by up to this much. */
    private static final Duration INSERT_TIME_TOLERANCE = Duration.ofSeconds(1);

    private record Source(TailraceConfig onNew, PositionGuard.Fenced before, PositionGuard.Fenced after) {

        WalPosition nextPosition() {
            WalPosition last = before.require();
            WalPosition.ResourceIds ids = last.resourceIds();
            return last.withEpoch(last.epoch() + 1)
                    .withResourceIds(new WalPosition.ResourceIds(
                            ids.publication(),
                            after.topicIds().rawEvents(),
                            after.topicIds().rawCommands(),
                            ids.publicationVersion(),
                            ids.refusal()));
        }
    }

    private final TailraceConfig config;
    private final KafkaConfig oldKafka;
    private final boolean acceptsLostPayloads;
    private final Consumer<String> progress;
    private final List<PositionGuard> guards = new ArrayList<>();

    /** @param config has all sources, and the new cluster */
    public ClusterMove(
            TailraceConfig config, KafkaConfig oldKafka, boolean acceptsLostPayloads, Consumer<String> progress) {
        this.config = config;
        this.oldKafka = oldKafka;
        this.acceptsLostPayloads = acceptsLostPayloads;
        this.progress = progress;
    }

    /**
     * Changes nothing, and waits for nothing.
     *
     * @throws StartRefused with all that would refuse a move now
     */
    public void check() throws SQLException {
        try (OldCluster from = OldCluster.open(config.with(oldKafka), progress);
                NewCluster to = new NewCluster(config, from, RouterTopology::changelogs)) {
            requireSameMove(from, to);
            if (from.state() == State.READY) {
                List<String> obstacles = new ArrayList<>();
                for (TailraceConfig source : from.config().eachSource()) {
                    obstacles.addAll(PositionGuard.obstacles(source));
                }
                obstacles.addAll(obstacles(from, to));
                refuse(obstacles);
            }
        }
    }

    /**
     * Begins a move, or continues an interrupted one.
     *
     * @param onBatch receives the number of records in each transaction, before it commits
     * @return false if an earlier run has completed the move
     * @throws StartRefused with each obstacle and its fix
     */
    public boolean run(LongConsumer onBatch) throws SQLException {
        Shared<SharedKafka> oldClients = SharedKafka.hold(oldKafka);
        Shared<SharedKafka> newClients = SharedKafka.hold(config.kafka());
        try (oldClients;
                newClients;
                OldCluster from = OldCluster.open(config.with(oldKafka), progress);
                NewCluster to = new NewCluster(config, from, RouterTopology::changelogs)) {
            requireSameMove(from, to);
            if (from.state() == State.MOVED && !to.isPrepared()) {
                return false;
            }
            acquireLeases(from);
            if (from.state() == State.READY) {
                progress.accept("checking that the parts have stopped and finished");
                from.awaitRest();
                refuse(obstacles(from, to));
                progress.accept("creating the topics on the new cluster");
                to.prepare();
            }
            List<Source> sources = fence(to);
            if (from.state() != State.MOVED) {
                copy(from, to, sources, onBatch);
                progress.accept("closing the old cluster");
                from.closeForGood();
            }
            open(to, sources);
            return true;
        } finally {
            guards.forEach(PositionGuard::close);
        }
    }

    /**
     * Lets the parts use the old cluster again. It does not need the new one, which stays blocked.
     *
     * @return false if no move is under way
     */
    public boolean abort() throws SQLException {
        try (OldCluster from = OldCluster.open(config.with(oldKafka), progress)) {
            if (from.state() == State.READY) {
                return false;
            }
            acquireLeases(from);
            if (from.state() == State.MOVED || from.target().isEmpty()) {
                throw new StartRefused(
                        from.state() == State.MOVED
                                ? "The move can no longer be aborted, because the new cluster may be in use. Repeat it without --abort"
                                : swappedFiles());
            }
            List<PositionGuard.Fenced> positions = new ArrayList<>();
            for (PositionGuard guard : guards) {
                positions.add(guard.fence());
            }
            stay(from, positions);
            return true;
        } finally {
            guards.forEach(PositionGuard::close);
        }
    }

    private void requireSameMove(OldCluster from, NewCluster to) {
        if (from.state() == State.READY) {
            return;
        }
        Optional<String> target = from.target();
        if (target.isEmpty()) {
            throw new StartRefused(swappedFiles());
        }
        if (!target.equals(to.id())) {
            throw new StartRefused(
                    from.state() == State.MOVED
                            ? "The namespace has moved to another cluster than %s. Give --from the file of the cluster where it is now"
                                    .formatted(config.kafka().bootstrapServers())
                            : "A move to another cluster than %s is under way, or the new topics were deleted. Complete that move, or run the verb with --abort"
                                    .formatted(config.kafka().bootstrapServers()));
        }
    }

    private String swappedFiles() {
        return "The cluster at %s is the target of a move. Give --from the file with the old cluster"
                .formatted(oldKafka.bootstrapServers());
    }

    private void acquireLeases(OldCluster from) throws SQLException {
        for (TailraceConfig source : from.config().eachSource()) {
            guards.add(PositionGuard.acquire(source));
        }
        from.requireSameState();
    }

    private List<String> obstacles(OldCluster from, NewCluster to) throws SQLException {
        List<String> obstacles = new ArrayList<>(to.obstacles());
        if (from.state() == State.READY) {
            for (TailraceConfig source : from.config().eachSource()) {
                obstacles.addAll(new EngineOperations(source).refusals());
            }
        }
        obstacles.addAll(from.obstacles(acceptsLostPayloads));
        return obstacles;
    }

    private static void refuse(List<String> obstacles) {
        if (!obstacles.isEmpty()) {
            throw new StartRefused(obstacles);
        }
    }

    /** Without a position, an engine on the new cluster would advise a recovery, which doubles the outbox. */
    private List<Source> fence(NewCluster to) throws SQLException {
        List<Source> sources = new ArrayList<>();
        for (TailraceConfig onNew : to.config().eachSource()) {
            PositionGuard guard = guards.get(sources.size());
            Source source = new Source(onNew, guard.fence(), guard.fenceOn(onNew));
            if (source.after().position().isEmpty()) {
                source.after().block(source.nextPosition());
            }
            sources.add(source);
        }
        return sources;
    }

    private void copy(OldCluster from, NewCluster to, List<Source> sources, LongConsumer onBatch) throws SQLException {
        try (ClusterCopy copy = new ClusterCopy(from, to, Clock.systemUTC(), progress, onBatch)) {
            if (copy.isPlanned() && from.state() == State.READY) {
                throw new StartRefused(to.usedMessage());
            }
            // An engine may have used such a position, and its records would stay behind.
            if (copy.isPlanned()
                    && !sources.stream().allMatch(source -> source.before().isBlocked())) {
                throw new StartRefused("An abort of this move was interrupted. Repeat the verb with --abort");
            }
            if (!copy.isPlanned()) {
                progress.accept("blocking the old cluster");
                from.leaveFor(to.id().orElseThrow());
                for (Source source : sources) {
                    source.before().block(source.before().require());
                }
                checkAgain(from, to, sources);
                copy.plan();
            }
            copy.run();
        }
    }

    /** A part may have started before it could see the block. */
    private void checkAgain(OldCluster from, NewCluster to, List<Source> sources) throws SQLException {
        progress.accept("checking that nothing has started meanwhile");
        try {
            from.awaitRest();
            refuse(obstacles(from, to));
        } catch (StartRefused e) {
            stay(from, sources.stream().map(Source::before).toList());
            throw e;
        }
    }

    private static void stay(OldCluster from, List<PositionGuard.Fenced> positions) throws SQLException {
        for (PositionGuard.Fenced position : positions) {
            if (position.isBlocked()) {
                position.open(position.require(), from.config().topics().partitions());
            }
        }
        from.stay();
    }

    private void open(NewCluster to, List<Source> sources) throws SQLException {
        progress.accept("storing the engines' positions");
        to.continueGenerations();
        for (Source source : sources) {
            if (source.after().isBlocked()) {
                WalPosition next = source.nextPosition();
                Instant horizon =
                        Instant.ofEpochMilli(next.history().readUpToMs()).plus(INSERT_TIME_TOLERANCE);
                new Horizon(next.resourceIds().rawEvents(), horizon).store(source.onNew());
                source.after().open(next, to.config().topics().partitions());
            }
        }
        progress.accept("opening the new cluster");
        to.open();
    }
}
