package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Claims a due row and decides whether its handler runs. Thread-safe. */
final class RowClaimer {

    private static final Logger LOG = LoggerFactory.getLogger(RowClaimer.class);

    private static final RowDecision REPORT = new RowDecision.Report();

    private static final RowDecision ENTER_LANE =
            new RowDecision.Wait(0, RetryTime.after(Duration.ZERO), null, Outcome.SNOOZED);

    private static final RowDecision AWAIT_PEER = new RowDecision.Wait(
            0,
            RetryTime.after(Duration.ofSeconds(1)),
            ErrorDetails.of(
                    "HandlerElsewhere",
                    "cannot forward the command: the executors that may have its handler own no known partition; if this "
                            + "persists, run fewer executors"),
            Outcome.UNAVAILABLE);

    private static final int MAX_LOGGED_ROWS = 1_000;

    private final WorkerContext context;
    private final Channel channel;
    private final CrashSuspects suspects;

    /** Rows whose locking sessions have been logged. */
    private final Set<UUID> loggedRows = ConcurrentHashMap.newKeySet();

    RowClaimer(WorkerContext context, CrashSuspects suspects) {
        this.context = context;
        this.channel = context.channel();
        this.suspects = suspects;
    }

    /** A claim in an open transaction, and the next action for its row. */
    record Claimed(Claim claim, RowDecision decision) {}

    Claimed claim(Connection connection, RowTask task) throws SQLException {
        Claim claim = suspects.claim(connection, task);
        logDelay(connection, task, claim.verdict());
        RowDecision withoutRun = switch (claim.verdict()) {
            case BUSY, UNSEEN, EARLY, GONE, SETTLED, REPEAT, DEAD, BEHIND -> REPORT;
            case EXPIRED -> channel.policy(claim, task).leaseExpired();
            case RUN -> earlierDecision(task, claim);
        };
        if (withoutRun != null) {
            return new Claimed(claim, withoutRun);
        }
        try {
            Optional<Claim> loaded = context.payloads().load(claim);
            if (loaded.isEmpty()) {
                return new Claimed(claim, channel.policy(claim, task).payloadGone());
            }
            claim = loaded.get();
        } catch (KafkaException unreachable) {
            LOG.debug("Failed to read raw event: {}", task.record(), unreachable);
            return new Claimed(claim, channel.policy(claim, task).payloadUnreachable());
        }
        RowDecision decision = findHandler(connection, task, claim);
        // For an external handler the lease counts the attempt after a crash.
        if (decision instanceof RowDecision.RunHandler run
                && !(run.handler() instanceof ExternalHandler)
                && suspects.needsProvisionalFailure(task)) {
            suspects.commitProvisionalFailure(
                    connection, task, claim, channel.policy(claim, task).provisionalFailure());
            return claim(connection, task);
        }
        return new Claimed(claim, decision);
    }

    /** The decision that the router or an earlier run has already made, if any. */
    private @Nullable RowDecision earlierDecision(RowTask task, Claim claim) {
        if (task.record().row().rejected()) {
            return channel.policy(claim, task).rejectedByRouter(task.record().headers());
        }
        RowDecision unstamped = ClaimState.of(task).unstamped;
        if (unstamped != null) {
            return unstamped;
        }
        return suspects.crashedInLastAttempt(claim.requireRow()) ? FailurePolicy.CRASHED_IN_LAST_ATTEMPT : null;
    }

    private RowDecision findHandler(Connection connection, RowTask task, Claim claim) throws SQLException {
        Optional<CommandHandler> handler = channel.handlers().findHandler(claim);
        PeerDiscovery peers = context.peers();
        Optional<PeerDiscovery.Target> peer =
                handler.isPresent() || peers == null ? Optional.empty() : peers.nextTarget(task.record());
        if (peer.isPresent()) {
            return forward(task, claim, peer.get());
        }
        return switch (context.pauses().check(connection, claim, handler.isPresent())) {
            case RUN -> new RowDecision.RunHandler(handler.orElseThrow(), false);
            case PROBE -> new RowDecision.RunHandler(handler.orElseThrow(), true);
            case PAUSED -> new RowDecision.Pause(claim.name(), null);
            case MISSING -> withoutHandler(connection, task, claim, true);
            case UNHANDLED -> withoutHandler(connection, task, claim, false);
        };
    }

    /**
     * The command first gets a place and passes through its lane. That blocks its key, and the router dispatches it
     * again if no executor replies. The claim fences a duplicate.
     */
    private static RowDecision forward(RowTask task, Claim claim, PeerDiscovery.Target peer) {
        if (!task.record().isFromLane() || claim.requireRow().progress().place() == null) {
            return ENTER_LANE;
        }
        return peer.partition() == null ? AWAIT_PEER : new RowDecision.Forward(peer.partition(), peer.forwardedBy());
    }

    /** @param wait whether the row waits for a deployment that has its handler */
    private RowDecision withoutHandler(Connection connection, RowTask task, Claim claim, boolean wait)
            throws SQLException {
        context.metrics().recordMissingHandler();
        if (claim.request().event() != null && !wait) {
            return channel.policy(claim, task).eventHandlerMissing();
        }
        RowDecision decision = channel.policy(claim, task)
                .handlerMissing(wait, context.pauses().describeMissingHandler(claim.name()));
        if (decision instanceof RowDecision.Pause) {
            // Commits with the stamp.
            context.pauses().pauseForMissingHandler(connection, claim.name());
        }
        return decision;
    }

    /** Logs when a row stays locked or invisible, and when a locked row is free again. */
    private void logDelay(Connection connection, RowTask task, Claim.Verdict verdict) throws SQLException {
        ClaimRequest row = task.record().row();
        if (verdict == Claim.Verdict.BUSY) {
            logLockHolders(connection, row, task.backoffs());
        } else if (!loggedRows.isEmpty() && loggedRows.remove(row.id())) {
            LOG.info(
                    "Another database session has released its lock on a row; the row's handler can run now: rowId={}",
                    row.id());
        }
        if (verdict == Claim.Verdict.UNSEEN && task.backoffs() == 10) {
            LOG.info(
                    "A row arrived through Kafka before its commit is visible"
                            + " in PostgreSQL; its handler runs once it is: {}",
                    task.record());
        }
    }

    private void logLockHolders(Connection connection, ClaimRequest row, int backoffs) throws SQLException {
        // A worker locks a row or its key for at most the handler timeout, so the query waits that long.
        Duration handlerTimeout = channel.config().handlerTimeout();
        long backoffsPerLockCheck = handlerTimeout.dividedBy(RowResult.MAX_BUSY_BACKOFF) + 10;
        if (backoffs == 0
                || backoffs % backoffsPerLockCheck != 0
                || loggedRows.size() >= MAX_LOGGED_ROWS
                || loggedRows.contains(row.id())) {
            return;
        }
        String sessions = channel.table().describeLockHolders(connection, row, handlerTimeout);
        if (sessions.isEmpty()) {
            // An external handler has leased the row, or short transactions lock it in succession.
            return;
        }
        loggedRows.add(row.id());
        LOG.warn(
                "A row cannot be claimed: an open transaction has locked it or its key for longer than the handler "
                        + "timeout. Later rows of the key are blocked. End that transaction, or SELECT pg_terminate_backend(pid): "
                        + "rowId={} key={} sessions={}",
                row.id(),
                SafeText.of(row.orderingKey()),
                SafeText.singleLine(sessions));
    }
}
