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
 * Brings a source whose engine refuses back to where an engine can start. The order of the steps is what makes it safe to kill it at
 * any of them and to run it again:
 *
 * <pre>
 * step                                          killed after it                  the next run
 * 1 the lease is taken                          nothing has changed              the same again
 * 2 the producer is fenced                      nothing more is written by       the same again
 *                                               whoever held the lease before
 * 3 the raw topics are read to their end        nothing has changed              the same again
 * 4 "a position existed" is noted               a start finds none: refused      the same again
 * 5 the slot is dropped, a new one is made      slot begins behind the           makes it anew, later; what committed in
 *                                               position, or has none: refused   between is in the table and not in the topics
 * 6 rows are published, chunk by chunk          the same; some rows are there    finds them in the topics, publishes the rest
 * 7 the position is written where the slot      done: the engine starts          nothing lacks; a new slot all the same
 *   of step 5 begins, then the stored refusal
 *   is cleared
 * </pre>
 *
 * <p>Nothing is doubled: the topics are read when nobody else can write to them any more, and what is written in step 6 is found there by
 * the next run. Nothing is lost: what committed before the slot begins is in its snapshot, the rest comes out of the slot.
 *
 * <p>Not thread-safe; one run for each.
 */
public final class Recovery {

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    /** An engine that is refused, started again and refused again holds the lease for a moment each time. */
    private static final Duration LEASE_PATIENCE = Duration.ofSeconds(10);

    private static final Duration LEASE_PAUSE = Duration.ofMillis(200);

    /** For gaps that were noticed late, and for positions of release 0.1.0, which do not record open transactions. */
    private static final Duration MARGIN = Duration.ofDays(1);

    private static final String BEYOND_RETENTION =
            "The last position dates from %s, transactions may have been open since %s, and %s keeps records for %d days."
                    + " A row of that time without a record may or may not have been published. Choose with --since INSTANT:"
                    + " the first time doubles no row that was captured, and a day before the second also takes the rows of open transactions";

    private final TailraceConfig config;
    private final Order order;
    private final Clock clock;
    private final Consumer<String> progress;
    private final SourceConnections connections;
    private final Preflight preflight;
    private final Source source;
    private final EngineTopics topics;

    /** @param progress is given a line for each step */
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
     * Runs the recovery. After a failure of the database or of Kafka it can be run again.
     *
     * @throws StartRefused if an engine runs, a problem is beyond a recovery, or there is no gap to accept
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
                        "Slot %s is still in use by a backend that does not end. Look at it: SELECT * FROM pg_stat_replication"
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
                progress.accept("comparing the tables with them");
                comparison.compare(Optional.of(slot), since);
                beginsAt = slot.beginsAt();
            }
            Report.Compared compared = compared(memory, comparison);
            progress.accept("they lack %,d outbox rows and %,d command rows: publishing"
                    .formatted(compared.events().lacking(), compared.commands().lacking()));
            Outcome outcome = outcome(standing, memory, beginsAt, compared);
            Republisher republisher = new Republisher(producer, RawSettings.of(config, outcome.epoch()), progress);
            return outcome.with(republisher.publish(comparison.lacking()));
        }
    }

    private Outcome acceptGap(Assessment standing, Lease lease) throws SQLException {
        if (standing.problems().isEmpty()) {
            throw new StartRefused(
                    "There is no gap to accept: slot %s and its position fit, an engine would start."
                                    .formatted(config.slot())
                            + " If rows passed while the publication was changed, see: tailrace engine recover --from-table --dry-run");
        }
        RawMemory memory = new RawMemory(config, null, progress);
        // Only the topics can tell the epoch when the position is gone.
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

    /** How far back rows and records can be compared: before that, records may have been deleted by retention. */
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

    /** From here on a start is refused. The slot alone would not ensure it: on a restored database it may begin before the position. */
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
                            "An engine runs for slot %s (%s). Stop every engine of this slot, those that stand by too: they would take over"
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
