package io.tailrace.cli.topics;

import io.tailrace.contract.Plural;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.engine.PositionGuard;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.EarlierCount;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.topics.AddedPartitions;
import io.tailrace.operations.topics.DeadLetterMove;
import io.tailrace.operations.topics.GroupOffsets;
import io.tailrace.operations.topics.Inventory;
import io.tailrace.operations.topics.RecordMover;
import io.tailrace.operations.topics.StoppedParts;
import io.tailrace.operations.topics.UnreadRecords;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * Raises the partition count of a stopped namespace to a multiple of it. Raw topics, destinations and the slot keep their
 * content, so no event is published again. Single use; not thread-safe.
 *
 * <pre>
 * step                                         after a kill, parts     the next run
 * 1 check, and add partitions                  run with the old count  starts over
 * 2 lock the parts out, check again, plan      refuse                  checks again; a refusal lets the parts back in
 * 3 split the router's state                   refuse                  moves what is left
 * 4 copy the unread records                    refuse                  continues at its cursors
 * 5 move the dead letters                      refuse                  see DeadLetterMove
 * 6 move the groups' offsets                   refuse                  writes the same values
 * 7 raise epochs and generation, set the count refuse, then run        skips the sources that it has opened
 * </pre>
 *
 * <p>Offsets start at 0 in a new partition, and places are made of offsets. New events stay behind waiting ones because
 * their epoch is higher. Commands that were already scheduled or due keep their epoch, so the topic of commands also gets
 * a higher generation.
 */
public final class Growth implements AutoCloseable {

    private static final String GENERATION = "generation";
    private static final String END = "end/";

    /** Receives the progress. An exception from it ends the run as a kill would. */
    public interface Listener {

        void onStep(String message);

        /** Called inside each transaction that moves records. */
        void onBatch(long records);
    }

    /** @param addedPartitions in all topics together, without replicas */
    public record Size(int from, int to, int topics, int addedPartitions) {}

    private final Admin admin;
    private final TailraceConfig config;
    private final int from;
    private final int to;

    private final Listener listener;
    private final Inventory inventory;
    private final StoppedParts parts;
    private final GroupOffsets offsets;
    private final StateMove state;
    private final DeadLetterMove letters;
    private final AddedPartitions added;
    private final List<PositionGuard> guards = new ArrayList<>();
    private final Map<String, PositionGuard.Fenced> positionsBySource = new LinkedHashMap<>();

    /**
     * Looks at the namespace, and changes nothing.
     *
     * @param admin closed by the caller
     * @param stated with all sources; its partition count is ignored
     * @throws StartRefused if the namespace cannot have this count
     */
    public Growth(Admin admin, TailraceConfig stated, int to, Clock clock, Listener listener) {
        this.admin = admin;
        this.from = requireGrowable(stated, to).count();
        this.to = to;
        this.config = stated.with(stated.topics().withPartitions(from));

        this.listener = listener;
        this.inventory = Inventory.read(admin, config);
        this.parts = new StoppedParts(admin, inventory, listener::onStep);
        this.offsets = new GroupOffsets(admin, inventory);
        this.state = new StateMove(admin, config, to);
        this.letters = new DeadLetterMove(admin, inventory, to, clock);
        Map<String, Integer> counts = new TreeMap<>(inventory.partitionCounts());
        state.changelogs()
                .forEach((name, topic) -> counts.put(name, topic.partitions().size()));
        this.added = new AddedPartitions(admin, counts, to);
    }

    private static StoredCount requireGrowable(TailraceConfig config, int to) {
        StoredCount stored = PartitionHistory.read(config)
                .stored()
                .orElseThrow(
                        () -> new StartRefused(("No router has run in namespace %s, so it has no partition count yet."
                                        + " Set topics.partitions to %d before the first start, or run a router once")
                                .formatted(config.namespace(), to)));
        if (!stored.equals(StoredCount.growing(stored.count(), to))) {
            stored.refusal().ifPresent(reason -> {
                throw new StartRefused(reason);
            });
        }
        int from = stored.count();
        if (to < from) {
            throw new StartRefused("The namespace has %d partitions, and cannot shrink".formatted(from));
        }
        if (to % from != 0) {
            int below = to - to % from;
            throw new StartRefused(
                    "The namespace has %d partitions. Each is split evenly, so choose a multiple of %d, such as %d"
                            .formatted(from, from, below + from));
        }
        return stored;
    }

    public Size size() {
        return new Size(from, to, added.counts().size(), added.total());
    }

    /** Returns all reasons for which {@link #run} would refuse now. It changes nothing, and is safe while parts run. */
    public List<String> obstacles() throws SQLException {
        List<String> obstacles = new ArrayList<>();
        for (TailraceConfig source : config.eachSource()) {
            obstacles.addAll(PositionGuard.obstacles(source));
        }
        obstacles.addAll(parts.runningParts());
        obstacles.addAll(isLockedOut() ? parts.unknownSlots() : otherObstacles());
        return obstacles;
    }

    private List<String> otherObstacles() {
        GrowthCheck check = new GrowthCheck(admin, inventory, added.counts());
        List<String> missing = check.missingTopics().toList();
        if (!missing.isEmpty()) {
            return missing;
        }
        return Stream.of(
                        parts.unfinishedWork().stream(),
                        check.usedAddedPartitions().stream(),
                        added.obstacles().stream(),
                        letters.obstacles().stream(),
                        state.obstacle().stream())
                .flatMap(each -> each)
                .toList();
    }

    /**
     * Grows the namespace, or continues an interrupted growth.
     *
     * @throws StartRefused if a part runs, or something must be done first
     */
    public void run() throws SQLException {
        for (TailraceConfig source : config.eachSource()) {
            guards.add(PositionGuard.acquire(source));
        }
        // Another run may have ended while this one waited for the leases.
        if (requireGrowable(config, to).count() != from) {
            throw new StartRefused("The namespace has grown meanwhile. Run the verb again");
        }
        for (int i = 0; i < guards.size(); i++) {
            positionsBySource.put(
                    config.eachSource().get(i).ceSource(), guards.get(i).fence());
        }
        try (RecordMover mover = RecordMover.open(config.kafka(), config, OperationsKey.GROWTH, listener::onBatch)) {
            if (!isLockedOut()) {
                mover.forget(); // A kill may have left the notes of the last growth.
                prepare();
            }
            if (mover.note(GENERATION).isEmpty()) {
                lockOutAndPlan(mover);
            } else {
                listener.onStep("continuing an interrupted growth");
                requireNone(parts.unknownSlots());
                parts.await();
                offsets.ensure();
            }
            moveRecords(mover);
            finish(Integer.parseInt(mover.note(GENERATION).orElseThrow()));
            mover.forget();
        }
    }

    private boolean isLockedOut() {
        return PartitionHistory.read(config).stored().equals(Optional.of(StoredCount.growing(from, to)));
    }

    private void prepare() {
        listener.onStep("checking that the parts are at rest");
        positionsBySource.values().forEach(PositionGuard.Fenced::require);
        parts.await();
        offsets.ensure();
        requireNone(otherObstacles());
        listener.onStep("adding " + Plural.of(added.total(), "partition"));
        added.add();
        letters.prepare();
    }

    private void lockOutAndPlan(RecordMover mover) throws SQLException {
        listener.onStep("locking the parts out; from now on, repeat this verb if it is interrupted");
        PartitionHistory.store(config, StoredCount.growing(from, to));
        for (PositionGuard.Fenced position : positionsBySource.values()) {
            position.block(position.require());
        }
        // An operator's verb may have read the count just before.
        AdminCalls.await(admin.fenceProducers(inventory.channels().stream()
                        .map(config.namespace()::replayTransactionalId)
                        .toList())
                .all());
        try {
            listener.onStep("checking that no part has started meanwhile");
            parts.await();
            offsets.ensure();
            requireNone(parts.unfinishedWork());
            mover.store(plan());
        } catch (StartRefused refused) {
            for (PositionGuard.Fenced position : positionsBySource.values()) {
                position.open(position.require(), from);
            }
            PartitionHistory.store(config, StoredCount.ready(from));
            listener.onStep("nothing was moved, so the parts may run again with " + Plural.of(from, "partition"));
            letters.cleanUp(); // Last, because a run that finds the parts locked out does not create its topic again.
            throw refused;
        }
    }

    private Map<String, String> plan() {
        Map<String, String> notes = new HashMap<>(letters.plan());
        parts.settledEnds(inventory.readers().stream()
                        .map(Inventory.Reader::topic)
                        .collect(Collectors.toSet()))
                .forEach((partition, end) -> {
                    if (end > 0) {
                        notes.put(END + partition, end.toString());
                    }
                });
        int generation = TopicGeneration.of(
                config.topicNames().commands(),
                admin,
                config.kafka(),
                config.topicNames().operations());
        notes.put(GENERATION, Integer.toString(generation + 1));
        return notes;
    }

    private void moveRecords(RecordMover mover) {
        ToLongFunction<TopicPartition> ends =
                partition -> mover.note(END + partition).map(Long::parseLong).orElse(0L);
        step(mover, "state", "moving the waiting and scheduled rows", () -> state.run(mover));
        step(
                mover,
                "unread",
                "moving the unread records",
                () -> offsets.copyUnread(new UnreadRecords(mover, from, to), ends));
        step(mover, "letters", "moving the dead letters", () -> {
            letters.run(mover, listener::onStep);
            try (ReplayJobs jobs = new ReplayJobs(config, new DeadLetterAdmin(config), Clock.systemUTC())) {
                jobs.onDeadLettersMoved(to);
            }
        });
        letters.cleanUp();
        step(mover, "offsets", "moving the offsets of the consumer groups", () -> offsets.moveToCopies(to, ends));
    }

    private void step(RecordMover mover, String name, String message, Runnable work) {
        mover.once(name, () -> {
            listener.onStep(message);
            requireNone(parts.runningParts());
            work.run();
        });
    }

    /** Writes outside transactions and in this order, because parts also see aborted records of the operations topic. */
    private void finish(int generation) throws SQLException {
        listener.onStep("letting the engines in");
        String commands = config.topicNames().commands();
        new TopicLosses(config).markMoved(commands, generation);
        String id = AdminCalls.await(admin.describeTopics(List.of(commands)).allTopicNames()).values().stream()
                .map(topic -> topic.topicId().toString())
                .findAny()
                .orElseThrow();
        new TopicGeneration(generation, id).store(commands, Optional.empty(), new OperationsTopic(config));
        for (Map.Entry<String, PositionGuard.Fenced> source : positionsBySource.entrySet()) {
            PositionGuard.Fenced position = source.getValue();
            if (position.isBlocked()) {
                WalPosition last = position.require();
                PartitionHistory.store(config, new EarlierCount(source.getKey(), last.epoch(), from));
                position.open(last.withEpoch(last.epoch() + 1), to);
            }
        }
        listener.onStep("storing the new count");
        PartitionHistory.store(config, StoredCount.ready(to));
    }

    private static void requireNone(List<String> obstacles) {
        if (!obstacles.isEmpty()) {
            throw new StartRefused(obstacles);
        }
    }

    /** Releases the leases. */
    @Override
    public void close() {
        guards.forEach(PositionGuard::close);
    }
}
