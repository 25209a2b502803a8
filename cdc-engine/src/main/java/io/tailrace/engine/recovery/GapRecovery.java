package io.tailrace.engine.recovery;

import io.tailrace.contract.Plural;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.mapping.ChangeMapper;
import io.tailrace.engine.mapping.SecretLabeler;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.PreflightResult;
import io.tailrace.engine.publish.CaptureSettingsFactory;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.publish.RivalEngineCheck;
import io.tailrace.engine.source.CommitProbe;
import io.tailrace.engine.source.RecreatedSlot;
import io.tailrace.engine.source.ScrubbedEvents;
import io.tailrace.engine.source.SlotBacklog;
import io.tailrace.engine.source.SlotLease;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.engine.source.StoredEpochs;
import io.tailrace.engine.source.TableTopicComparison;
import io.tailrace.postgres.format.Lsn;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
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
 * 3 scan the raw topics,            unchanged                        starts over, from the horizon
 *   store a horizon
 * 4 mark the source as started,     engine is refused                starts over
 *   store a refusal
 * 5 advance or replace the slot     slot is missing or ahead of the  moves it again; newer rows are in
 *                                   position; engine is refused      the new snapshot
 * 6 publish missing rows in chunks  the same, some rows published    finds those, publishes the rest
 * 7 commit the new slot's position, done; engine starts              finds nothing missing, but still
 *   then clear the refusal                                           moves the slot
 * </pre>
 *
 * <p>No row is duplicated: the topics are scanned after fencing, and a later recovery finds the records of step 6. No
 * row is lost: it is either in the new slot's snapshot or in its stream. A readable slot is advanced and never
 * dropped, because it holds the only copy of the events of {@code emit}.
 *
 * <p>Single use; not thread-safe.
 */
public final class GapRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(GapRecovery.class);

    /** SQL states: the publication is newer than a change (before PostgreSQL 18), the slot is invalid, WAL is missing. */
    private static final List<String> UNREADABLE_SLOT = List.of("42704", "55000", "58P01");

    private final TailraceConfig config;
    private final RecoveryRequest request;
    private final Clock clock;
    private final Consumer<String> progress;
    private final SourceConnections connections;
    private final PreflightCheck preflight;
    private final SourceDatabase source;
    private final EngineTopics topics;
    private final SlotBacklog backlog;
    private final List<String> warnings = new ArrayList<>();

    /** The highest epoch of the waiting rows in the tables. It is read only if Kafka has no position. */
    private int storedEpoch;

    /** @param progress receives a message for each step */
    public GapRecovery(TailraceConfig config, RecoveryRequest request, Clock clock, Consumer<String> progress) {
        this.config = config;
        this.request = request;
        this.clock = clock;
        this.progress = progress;
        this.connections = new SourceConnections(config.source());
        this.preflight = PreflightCheck.of(config);
        this.source = new SourceDatabase(connections, preflight);
        this.topics = new EngineTopics(config);
        this.backlog = new SlotBacklog(config.slot(), config.publication());
    }

    /**
     * Runs the recovery. It can be repeated after a database or Kafka failure.
     *
     * @throws StartRefused if an engine is running, a recovery cannot fix a problem, or there is no gap to accept
     */
    public RecoveryReport run() throws SQLException {
        try (SlotLease lease = SlotLease.acquire(connections, config.slot())) {
            List<Problem> problems = preflight.checkPrerequisites(source.readState());
            if (!problems.isEmpty()) {
                throw new StartRefused(problems.stream().map(Problem::text).toList());
            }
            if (request.dryRun()) {
                return dryRun(assess(topics.ids(), topics::lastPosition));
            }
            new RivalEngineCheck(config).beforeReplacing();
            EngineTopics.TopicIds ids = topics.ensure(config.topics().autoCreate());
            lease.verifyHeld();
            if (!source.freeSlot()) {
                throw new StartRefused(
                        "Slot %s is still in use by a backend that could not be terminated. Find it with: SELECT * FROM pg_stat_replication"
                                .formatted(config.slot()));
            }
            try (RawProducer producer = topics.createProducer()) {
                producer.initTransactions();
                PreflightResult assessment = assess(ids, producer::takeOverPosition);
                RecoveryResult outcome = request.mode() == RecoveryRequest.RecoveryMode.FROM_TABLE
                        ? publishFromTables(assessment, lease, producer)
                        : acceptGap(assessment, lease);
                producer.commit(
                        outcome.position(),
                        outcome.auditRecord(config.topicNames().operations(), clock.instant()));
                source.clearRefusal();
                LOG.warn(
                        "The gap between the database and Kafka was resolved by {}; the engine"
                                + " can be started: slot={} gap={}..{} events={} commands={} epoch={}",
                        request.mode().text(),
                        config.slot(),
                        assessment.gapFrom(),
                        Lsn.format(outcome.gapTo()),
                        outcome.published().events(),
                        outcome.published().commands(),
                        outcome.epoch());
                return outcome.report();
            }
        }
    }

    private PreflightResult assess(
            EngineTopics.TopicIds ids, Function<EngineTopics.TopicIds, Optional<WalPosition>> position)
            throws SQLException {
        Optional<WalPosition> last = position.apply(ids);
        if (last.isEmpty()) {
            // It may refuse, so it comes before the slot is moved.
            storedEpoch = StoredEpochs.highest(connections, preflight.tables());
        }
        return preflight.assess(
                source.readVerifiedState(last, Duration.ZERO), last, ids.rawEvents(), ids.rawCommands());
    }

    private RecoveryReport dryRun(PreflightResult assessment) throws SQLException {
        boolean isReadable = warnOfUnreadMessages(assessment);
        try (TableTopicComparison comparison = TableTopicComparison.open(connections, preflight)) {
            RawTopicScanner scanner = new RawTopicScanner(config, comparison, progress).scan(assessment.resourceIds());
            comparison.compare(Optional.empty(), comparisonStart(assessment, scanner));
            return buildResult(
                            assessment,
                            scanner,
                            assessment.facts().flushLsn(),
                            summarize(assessment, scanner, comparison, isReadable))
                    .report();
        }
    }

    private RecoveryResult publishFromTables(PreflightResult assessment, SlotLease lease, RawProducer producer)
            throws SQLException {
        OptionalLong unread = countUnreadMessages(assessment);
        refuseUnreadMessages(assessment, unread.orElse(0));
        try (TableTopicComparison comparison = TableTopicComparison.open(connections, preflight)) {
            RawTopicScanner scanner = new RawTopicScanner(config, comparison, progress).scan(assessment.resourceIds());
            // It may refuse, so it comes before the slot is moved.
            Optional<Instant> since = comparisonStart(assessment, scanner);
            boolean keepsSlot = canKeepSlot(unread);
            long startLsn;
            RecoveryReport.ComparisonSummary compared;
            try (RecreatedSlot snapshot = takeSnapshot(assessment, lease, keepsSlot)) {
                progress.accept("comparing the tables with the raw topics");
                comparison.compare(Optional.of(snapshot), since);
                // Until it is advanced, the slot tells which rows no engine has read.
                compared = summarize(assessment, scanner, comparison, keepsSlot);
                if (keepsSlot) {
                    lease.verifyHeld();
                    snapshot.advance(connections, config.slot());
                }
                startLsn = snapshot.startLsn();
            }
            progress.accept("publishing %s and %s"
                    .formatted(
                            Plural.of(compared.events().missing(), "missing event"),
                            Plural.of(compared.commands().missing(), "missing command")));
            RecoveryResult outcome = buildResult(assessment, scanner, startLsn, compared);
            MissingRowPublisher republisher = new MissingRowPublisher(
                    producer,
                    new ChangeMapper(
                            CaptureSettingsFactory.of(
                                    config, outcome.epoch(), topics.maxRecordBytes(topics.compression())),
                            source.movedTables(),
                            new SecretLabeler(config.redact(), source.storedSecrets())),
                    progress);
            return outcome.withPublished(republisher.publish(comparison.missing()));
        }
    }

    private RecoveryResult acceptGap(PreflightResult assessment, SlotLease lease) throws SQLException {
        if (assessment.problems().isEmpty()) {
            throw new StartRefused(
                    "There is no gap to accept: slot %s matches its position, and an engine can start."
                                    .formatted(config.slot())
                            + " If rows were skipped while the publication was altered, run: tailrace engine recover --from-table --dry-run");
        }
        RawTopicScanner scanner = new RawTopicScanner(config, null, progress);
        if (assessment.isResumable()) {
            long end = assessment.facts().flushLsn();
            WalPosition resume = assessment.resumePosition().orElseThrow();
            // Only if the engine has named such a row. Whoever accepts another refusal does not know of them.
            boolean skipsRows = resume.history().unreadableUpTo() != WalPosition.UNKNOWN_LSN;
            return buildResult(assessment, scanner, end, null)
                    .withSlotKept(skipsRows ? resume.withUnreadableUpTo(end) : resume);
        }
        OptionalLong unread = countUnreadMessages(assessment);
        if (unread.orElse(0) > 0) {
            return resumeAfterPublishedRows(assessment);
        }
        // Without a position, the epoch must be read from the raw topics.
        if (assessment.lastPosition().isEmpty() || assessment.topicsMayBeRecreated()) {
            scanner.scan(assessment.resourceIds());
            new ComparisonStart(config, assessment, scanner, warnings::add).remember(clock.instant());
        }
        boolean keepsSlot = canKeepSlot(unread);
        try (RecreatedSlot snapshot = takeSnapshot(assessment, lease, keepsSlot)) {
            if (keepsSlot) {
                snapshot.advance(connections, config.slot());
            }
            return buildResult(assessment, scanner, snapshot.startLsn(), null);
        }
    }

    /** The position is missing or may belong to another WAL history, so it is derived from the slot and the raw topics. */
    private RecoveryResult resumeAfterPublishedRows(PreflightResult assessment) throws SQLException {
        try (TableTopicComparison records = TableTopicComparison.open(connections, preflight)) {
            RawTopicScanner scanner = new RawTopicScanner(config, records, progress).scan(assessment.resourceIds());
            long confirmedLsn = assessment.facts().slot().orElseThrow().confirmedLsn();
            RecoveryResult result = buildResult(assessment, scanner, confirmedLsn, null);
            return result.withSlotKept(
                    backlog.lastPublished(records, result.position()).orElse(result.position()));
        }
    }

    private RecoveryResult buildResult(
            PreflightResult assessment,
            RawTopicScanner scanner,
            long gapTo,
            RecoveryReport.@Nullable ComparisonSummary compared) {
        int epoch = assessment.lastPosition().isPresent()
                ? assessment.lastPosition().get().epoch()
                : Math.max(scanner.highestEpoch(), storedEpoch);
        return new RecoveryResult(
                request,
                config.slot(),
                assessment,
                gapTo,
                epoch,
                compared,
                MissingRowPublisher.PublishedCounts.NONE,
                null,
                List.copyOf(warnings));
    }

    /** Also takes the scrubbed events out of the missing ones. */
    private RecoveryReport.ComparisonSummary summarize(
            PreflightResult assessment,
            RawTopicScanner scanner,
            TableTopicComparison comparison,
            boolean isSlotReadable)
            throws SQLException {
        ScrubbedEvents withheld = ScrubbedEvents.withhold(
                comparison.missing(),
                config.redact().with(source.storedSecrets()).erased(),
                new ComparisonStart(config, assessment, scanner, _ -> {}).lastLostRecord(clock.instant()),
                Optional.of(backlog).filter(_ -> isSlotReadable),
                request.dryRun());
        withheld.note(preflight.tables()).ifPresent(warnings::add);
        long ambiguous = comparison.countMissingWithPublishedId();
        if (ambiguous > 0) {
            warnings.add(("the id of a published record is also that of %s. Each counts as a new event."
                            + " If release 0.1.0 stored one with a future occurred_at, it may be a duplicate with the same ce_id")
                    .formatted(Plural.of(ambiguous, "missing event")));
        }
        return new RecoveryReport.ComparisonSummary(
                scanner.count(RecordKind.EVENT),
                scanner.count(RecordKind.COMMAND),
                comparison.countEvents(),
                comparison.countCommands(),
                withheld);
    }

    /** The time from which rows are compared with records; empty for all rows. */
    private Optional<Instant> comparisonStart(PreflightResult assessment, RawTopicScanner scanner) {
        ComparisonStart start = new ComparisonStart(config, assessment, scanner, warnings::add);
        if (!request.dryRun()) {
            request.since().ifPresent(start::remember);
        }
        return request.since().or(() -> start.choose(clock.instant()));
    }

    /** Applications may call {@code emit} whatever {@code outbox.mode} says. Empty if the slot cannot be read. */
    private OptionalLong countUnreadMessages(PreflightResult assessment) throws SQLException {
        if (assessment.facts().slot().isEmpty() || !assessment.sourceProblems().isEmpty()) {
            return OptionalLong.empty(); // The slot is missing or invalidated.
        }
        try {
            return OptionalLong.of(backlog.countEvents(connections, SlotBacklog.END_OF_WAL));
        } catch (SQLException e) {
            if (!UNREADABLE_SLOT.contains(String.valueOf(e.getSQLState()))) {
                throw e;
            }
            progress.accept(
                    "the slot cannot be read, so any WAL-only events of emit() in it are lost: " + e.getMessage());
            return OptionalLong.empty();
        }
    }

    /**
     * The counts of rows do not show these events. A dry run leaves alone a backend that still holds the slot.
     *
     * @return whether the slot could be read
     */
    private boolean warnOfUnreadMessages(PreflightResult assessment) throws SQLException {
        try {
            OptionalLong counted = countUnreadMessages(assessment);
            long unread = counted.orElse(0);
            if (unread > 0) {
                warnings.add(
                        "the slot holds the only copy of up to %s of emit(). Run an engine until it has caught up, and keep the slot until then"
                                .formatted(Plural.of(unread, "event")));
            }
            return counted.isPresent();
        } catch (SQLException e) {
            if (!CommitProbe.SLOT_IN_USE.equals(e.getSQLState())) {
                throw e;
            }
            warnings.add(
                    "the slot is still in use, so its unread events of emit() were not counted: " + e.getMessage());
            return false;
        }
    }

    private void refuseUnreadMessages(PreflightResult assessment, long unread) {
        if (unread > 0) {
            String first = assessment.refusals().isEmpty()
                    ? ""
                    : "tailrace engine recover --accept-gap --why WHY (it keeps the slot), then ";
            throw new StartRefused(
                    ("Recovery would skip the slot's backlog, which holds the only copy of up to %s events written by emit."
                                    + "\n  To keep them, run %san engine until it has caught up. Pause the callers of emit and repeat --from-table."
                                    + "\n  To give them up: SELECT pg_drop_replication_slot('%s')")
                            .formatted(unread, first, config.slot()));
        }
    }

    private boolean canKeepSlot(OptionalLong unread) throws SQLException {
        return unread.isPresent() && RecreatedSlot.isReusable(connections, config.slot());
    }

    /**
     * Replaces the slot, or else takes a snapshot to which the caller must advance it. Refuses, with the slot unchanged, if
     * that would skip an event of {@code emit}.
     */
    private RecreatedSlot takeSnapshot(PreflightResult assessment, SlotLease lease, boolean keepsSlot)
            throws SQLException {
        if (!keepsSlot) {
            warnings.add(
                    "the slot was missing or unusable: any WAL-only events of emit() that committed in the gap are lost");
            blockEngineStarts(lease);
            return RecreatedSlot.replace(connections, config.slot(), progress);
        }
        RecreatedSlot snapshot = RecreatedSlot.beside(connections, config.slot(), progress);
        try {
            refuseUnreadMessages(assessment, backlog.countEvents(connections, snapshot.startLsn()));
            blockEngineStarts(lease);
            return snapshot;
        } catch (SQLException | RuntimeException e) {
            snapshot.close();
            throw e;
        }
    }

    /** The moved slot alone would not block an engine: on a restored database it may start before the position. */
    private void blockEngineStarts(SlotLease lease) throws SQLException {
        source.markStarted();
        lease.verifyHeld();
        source.storeRefusal("A recovery was interrupted. Run it again: tailrace engine recover --from-table");
    }
}
