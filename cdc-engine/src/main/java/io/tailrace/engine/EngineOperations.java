package io.tailrace.engine;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.PreflightResult;
import io.tailrace.engine.preflight.RecoveryAdvice;
import io.tailrace.engine.preflight.SourceState;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.recovery.GapRecovery;
import io.tailrace.engine.recovery.RecoveryReport;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.engine.source.CommitProbe;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.kafka.topic.PartitionHistory;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Implements the operator commands {@code engine check} and {@code engine recover}. Stateless; each call opens its own
 * connections.
 */
public final class EngineOperations {

    private static final Duration PROBE_TIMEOUT = Duration.ofMinutes(1);
    private static final String TERMINATED = "57P01";

    private final TailraceConfig config;
    private final SourceDatabase source;
    private final PreflightCheck preflight;

    public EngineOperations(TailraceConfig config) {
        this.config = Objects.requireNonNull(config);
        this.preflight = PreflightCheck.of(config);
        this.source = new SourceDatabase(new SourceConnections(config.source()), preflight);
    }

    /**
     * Returns the reasons why an engine would refuse to start, given the database and the stored position; empty if it
     * would start. Read-only and without the lease, so it may be called while an engine runs.
     *
     * @throws SQLException if the database cannot be queried
     * @throws org.apache.kafka.common.KafkaException if Kafka cannot be queried
     */
    public List<String> refusals() throws SQLException {
        return Stream.concat(findRefusals(true).stream(), source.mixedData().stream())
                .toList();
    }

    /**
     * Like {@link #refusals}, but never takes the slot, so it cannot delay an engine's start. It reports a restored
     * snapshot only once an engine has refused it. It leaves mixed data to the caller, because any role can check those.
     */
    public List<String> refusalsWithoutDecoding() throws SQLException {
        return findRefusals(false);
    }

    /**
     * Returns the first of {@link #refusalsWithoutDecoding}. A role that may not open a replication connection learns
     * only of a refusal that an engine has recorded.
     */
    public Optional<String> firstRefusal() throws SQLException {
        try {
            return refusalsWithoutDecoding().stream().findFirst();
        } catch (SQLException _) {
            EngineTopics topics = new EngineTopics(config);
            Optional<String> withPosition = topics.lastPosition(topics.ids())
                    .map(last -> last.resourceIds().refusal())
                    .filter(text -> !text.isEmpty());
            return withPosition.isPresent() ? withPosition : source.storedRefusal();
        }
    }

    private List<String> findRefusals(boolean mayDecode) throws SQLException {
        Optional<String> lockedOut =
                PartitionHistory.readIfAllowed(config).stored().flatMap(PartitionHistory.StoredCount::refusal);
        if (lockedOut.isPresent()) {
            return List.of(lockedOut.get());
        }
        // The source is read twice, because a running engine advances position and slot meanwhile. On a healthy source,
        // a slot read before the position is never ahead of it, and a WAL end read after it is never behind it.
        SourceState before;
        try {
            before = source.readState();
        } catch (StartRefused notMigrated) {
            return List.of(String.valueOf(notMigrated.getMessage()));
        }
        EngineTopics topics = new EngineTopics(config);
        EngineTopics.TopicIds ids = topics.ids();
        Optional<WalPosition> last = topics.lastPosition(ids);
        SourceState facts = (mayDecode ? readState(last) : source.readState(last)).withSlot(before.slot());
        PreflightResult result = preflight.assess(facts, last, ids.rawEvents(), ids.rawCommands());
        return messages(facts.owner().isPresent() ? result.problems() : result.sourceProblems());
    }

    /** An engine that streams from the slot, or that takes it from this check, verifies the WAL itself. */
    private SourceState readState(Optional<WalPosition> last) throws SQLException {
        try {
            return source.readVerifiedState(last, PROBE_TIMEOUT);
        } catch (SQLException e) {
            if (!CommitProbe.SLOT_IN_USE.equals(e.getSQLState()) && !TERMINATED.equals(e.getSQLState())) {
                throw e;
            }
            return source.readState(last);
        }
    }

    /** Like {@link #refusals}, but checks only the database, which must have been migrated. */
    public List<String> refusalsWithoutPosition() throws SQLException {
        return messages(source.problems());
    }

    /** Whether the database has a problem that needs an operator; false during an outage. */
    public boolean isSourceUnfit() {
        try {
            SourceState facts = source.readState();
            // A copy lacks the slot. Its router must not join the original's group before its engine has refused.
            return (facts.slot().isEmpty() && !facts.inRecovery())
                    || preflight.problems(facts).stream().anyMatch(problem -> !problem.retriable());
        } catch (StartRefused notMigrated) {
            return true;
        } catch (SQLException e) {
            return FailureMessages.needsOperator(e);
        }
    }

    /**
     * Closes or accepts a gap so that an engine can start again; see {@link GapRecovery}.
     *
     * @param progress receives a message for each step
     */
    public RecoveryReport recover(RecoveryRequest request, Clock clock, Consumer<String> progress) throws SQLException {
        return new GapRecovery(config, request, clock, progress).run();
    }

    private static List<String> messages(List<Problem> problems) {
        return RecoveryAdvice.once(problems.stream().map(Problem::text).toList());
    }
}
