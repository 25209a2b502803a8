package io.tailrace.engine.recover;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Kind;
import io.tailrace.engine.capture.ChangeMapper;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.publish.RawSettings;
import io.tailrace.engine.source.Assessment;
import io.tailrace.engine.source.Comparison;
import io.tailrace.engine.source.Lease;
import io.tailrace.engine.source.Lsn;
import io.tailrace.engine.source.NewSlot;
import io.tailrace.engine.source.Position;
import io.tailrace.engine.source.Preflight;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.Source;
import io.tailrace.engine.source.SourceConnections;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes or accepts a gap between the tables and the raw topics, so that a refused engine can start again.
 *
 * <p>A recovery can be killed after any step and run again:
 *
 * <pre>
 * step                              state after a kill               next recovery
 * 1 acquire the lease               unchanged                        starts over
 * 2 fence the producer              previous holder cannot write     starts over
 * 3 scan the raw topics             unchanged                        starts over
 * 4 mark the source as started,     engine is refused                starts over
 *   store a refusal
 * 5 replace the slot                slot is missing or ahead of the  replaces it again; newer rows are in
 *                                   position; engine is refused      the new snapshot
 * 6 publish missing rows in chunks  the same, some rows published    finds those, publishes the rest
 * 7 commit the new slot's position, done; engine starts              finds nothing missing, but still
 *   then clear the refusal                                           replaces the slot
 * </pre>
 *
 * <p>No row is duplicated: the topics are scanned after fencing, and a later recovery finds the records of step 6. No
 * row is lost: it is either in the new slot's snapshot or in its stream. Publishing from the tables always replaces the
 * slot, so there is only one path to test.
 *
 * <p>Single use; not thread-safe.
 */
public final class Recovery {

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    /** A refused engine in a restart loop holds the lease briefly on each attempt. */
    private static final Duration LEASE_PATIENCE = Duration.ofSeconds(10);

    private static final Duration LEASE_PAUSE = Duration.ofMillis(200);

    /** For gaps that were noticed late, and for positions of release 0.1.0, which do not record open transactions. */
    private static final Duration MARGIN = Duration.ofDays(1);

    private static final String BEYOND_RETENTION =
            "The last position dates from %s, transactions may have been open since %s, and %s keeps records for %d "
                    + "days. A row of that period without a record may or may not have been published. Choose a limit with "
                    + "--since INSTANT: the position's time avoids duplicates; one day before the second time also includes the"
                    + " rows of open transactions";

    private final TailraceConfig config;
    private final Order order;
    private final Clock clock;
    private final Consumer<String> progress;
    private final SourceConnections connections;
    private final Preflight preflight;
    private final Source source;
    private final EngineTopics topics;

    /** @param progress receives a message for each step */
    public Recovery(TailraceConfig config, Order order, Clock clock, Consumer<String> progress) {
        this.config = config;
        this.order = order;
        this.clock = clock;
        this.progress = progress;
        this.connections = new SourceConnections(config.source());
        this.preflight = Preflight.of(config);
        this.source = new Source(connections, preflight);
        this.topics = new EngineTopics(config);
    }

    /**
     * Runs the recovery. It can be repeated after a database or Kafka failure.
     *
     * @throws StartRefused if an engine is running, a recovery cannot fix a problem, or there is no gap to accept
     */
    public Report run() throws SQLException {
        try (Lease lease = lease()) {
            List<Problem> problems = preflight.ground(source.facts());
            if (!problems.isEmpty()) {
                throw new StartRefused(problems.stream().map(Problem::text).toList());
            }
            if (order.dryRun()) {
                return dryRun(assess(topics.ids()));
            }
            EngineTopics.Ids ids = topics.ensure(config.topics().autoCreate());
            lease.confirm();
            if (!source.freeSlot()) {
                throw new StartRefused(
                        "Slot %s is still in use by a backend that could not be terminated. Find it with: SELECT * FROM pg_stat_replication"
                                .formatted(config.slot()));
            }
            try (RawProducer producer = topics.producer()) {
                producer.begin();
                Assessment standing = assess(ids);
                Outcome outcome = order.way() == Order.Way.FROM_TABLE
                        ? fromTable(standing, lease, producer)
                        : acceptGap(standing, lease);
                producer.commit(
                        outcome.position(), outcome.note(config.topicNames().operations(), clock.instant()));
                source.clearRefusal();
                LOG.warn(
                        "Recovered by {}: slot={} gap={}..{} events={} commands={} position={}",
                        order.way().text(),
                        config.slot(),
                        standing.gapFrom(),
                        Lsn.text(outcome.gapTo()),
                        outcome.published().events(),
                        outcome.published().commands(),
                        outcome.position().text());
                return outcome.report();
            }
        }
    }

    private Assessment assess(EngineTopics.Ids ids) throws SQLException {
        Optional<Position> last = topics.lastPosition(ids);
        return preflight.assess(source.facts(last), last, ids.rawEvents(), ids.rawCommands());
    }

    private Report dryRun(Assessment standing) throws SQLException {
        try (Comparison comparison = Comparison.open(connections, preflight)) {
            RawMemory memory = new RawMemory(config, comparison, progress).read(standing.ties());
            comparison.compare(Optional.empty(), reach(standing, memory));
            return outcome(standing, memory, standing.facts().flushLsn(), compared(memory, comparison))
                    .report();
        }
    }

    private Outcome fromTable(Assessment standing, Lease lease, RawProducer producer) throws SQLException {
        if (standing.isResumable()) {
            refuseUnreadMessages(standing);
        }
        try (Comparison comparison = Comparison.open(connections, preflight)) {
            RawMemory memory = new RawMemory(config, comparison, progress).read(standing.ties());
            // It may refuse, so it comes before the slot is replaced.
            Optional<Instant> since = reach(standing, memory);
            long beginsAt;
            try (NewSlot slot = newSlot(lease)) {
                progress.accept("comparing the tables with the raw topics");
                comparison.compare(Optional.of(slot), since);
                beginsAt = slot.beginsAt();
            }
            Report.Compared compared = compared(memory, comparison);
            progress.accept("publishing %,d missing outbox rows and %,d missing command rows"
                    .formatted(compared.events().lacking(), compared.commands().lacking()));
            Outcome outcome = outcome(standing, memory, beginsAt, compared);
            Republisher republisher = new Republisher(producer, RawSettings.of(config, outcome.epoch()), progress);
            return outcome.with(republisher.publish(comparison.lacking()));
        }
    }

    private Outcome acceptGap(Assessment standing, Lease lease) throws SQLException {
        if (standing.problems().isEmpty()) {
            throw new StartRefused(
                    "There is no gap to accept: slot %s matches its position, and an engine can start."
                                    .formatted(config.slot())
                            + " If rows were skipped while the publication was altered, run: tailrace engine recover --from-table --dry-run");
        }
        RawMemory memory = new RawMemory(config, null, progress);
        // Without a position, the epoch must be read from the raw topics.
        if (standing.last().isEmpty()) {
            memory.read(standing.ties());
        }
        if (standing.isResumable()) {
            return outcome(standing, memory, standing.facts().flushLsn(), null);
        }
        try (NewSlot slot = newSlot(lease)) {
            return outcome(standing, memory, slot.beginsAt(), null);
        }
    }

    private Outcome outcome(Assessment standing, RawMemory memory, long gapTo, Report.@Nullable Compared compared) {
        int epoch = standing.last().map(Position::epoch).orElse(memory.highestEpoch());
        return new Outcome(order, config.slot(), standing, gapTo, epoch, compared, Republisher.Counts.NONE);
    }

    private static Report.Compared compared(RawMemory memory, Comparison comparison) throws SQLException {
        return new Report.Compared(
                memory.count(Kind.EVENT), memory.count(Kind.COMMAND), comparison.events(), comparison.commands());
    }

    /** The time from which rows are compared with records. Earlier records may have expired. */
    private Optional<Instant> reach(Assessment standing, RawMemory memory) {
        if (order.since().isPresent()) {
            return order.since();
        }
        Optional<Instant> complete = memory.completeSince(clock.instant());
        if (complete.isEmpty() || standing.last().isEmpty()) {
            return complete;
        }
        // One quiet partition makes the whole topic look incomplete. Rows that committed after the position are
        // compared anyway.
        Position.Past past = standing.last().get().past();
        Instant openSince = Instant.ofEpochMilli(Math.min(past.openSinceMs(), past.readUpToMs()));
        Instant unread = openSince.minus(MARGIN);
        Duration retention = config.topics().rawRetention();
        if (unread.isBefore(clock.instant().minus(retention))) {
            throw new StartRefused(BEYOND_RETENTION.formatted(
                    Instant.ofEpochMilli(past.readUpToMs()),
                    openSince,
                    config.topicNames().rawEvents(),
                    retention.toDays()));
        }
        return unread.isBefore(complete.get()) ? Optional.of(unread) : complete;
    }

    /** Applications may call {@code emit} whatever {@code outbox.mode} says. */
    private void refuseUnreadMessages(Assessment standing) throws SQLException {
        long unread =
                NewSlot.unreadMessages(connections, config.slot(), config.publication(), ChangeMapper.OUTBOX_PREFIX);
        if (unread > 0) {
            String first = standing.refusals().isEmpty()
                    ? ""
                    : "tailrace engine recover --accept-gap --note WHY (it keeps the slot), then ";
            throw new StartRefused(
                    ("--from-table replaces the slot, which holds the only copy of up to %s events written by emit."
                                    + "\n  To keep them, run %san engine until it has caught up. Pause the callers of emit and repeat --from-table."
                                    + "\n  To give them up: SELECT pg_drop_replication_slot('%s')")
                            .formatted(unread, first, config.slot()));
        }
    }

    /**
     * Blocks engine starts, then replaces the slot. The new slot alone would not block them: on a restored database it
     * may start before the position.
     */
    private NewSlot newSlot(Lease lease) throws SQLException {
        source.markStarted();
        lease.confirm();
        source.storeRefusal("A recovery was interrupted. Run it again: tailrace engine recover --from-table");
        return NewSlot.replace(connections, config.slot(), progress);
    }

    private Lease lease() throws SQLException {
        long deadline = System.nanoTime() + LEASE_PATIENCE.toNanos();
        try (Lease.Candidate candidate = new Lease.Candidate(connections, config.slot())) {
            while (true) {
                Optional<Lease> lease = candidate.tryTake();
                if (lease.isPresent()) {
                    return lease.get();
                }
                if (System.nanoTime() - deadline > 0) {
                    throw new StartRefused(
                            "An engine runs for slot %s (%s). Stop all engines of this slot, including standbys, which would take over"
                                    .formatted(
                                            config.slot(),
                                            Lease.holder(connections, config.slot())
                                                    .orElse("its lease is held")));
                }
                LockSupport.parkNanos(LEASE_PAUSE.toNanos());
            }
        }
    }
}
