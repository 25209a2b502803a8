package io.tailrace.executor.run;

import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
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
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Claims a due row and decides whether its handler runs. Thread-safe. */
record RowClaimer(WorkerContext context, CrashSuspects suspects, ClaimDiagnostics diagnostics) {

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

    /** A claim in an open transaction, and the next action for its row. */
    record Claimed(Claim claim, RowDecision decision) {}

    Claimed claim(Connection connection, RowTask task) throws SQLException {
        Claim claim = suspects.claim(connection, task);
        diagnostics.onClaim(connection, task, claim.verdict());
        RowDecision withoutRun = switch (claim.verdict()) {
            case BUSY, UNSEEN, EARLY, GONE, SETTLED, REPEAT, DEAD, BEHIND -> REPORT;
            case EXPIRED -> policy(claim, task).leaseExpired();
            case RUN -> earlierDecision(task, claim);
        };
        if (withoutRun != null) {
            return new Claimed(claim, withoutRun);
        }
        try {
            Optional<Claim> loaded = context.payloads().load(claim);
            if (loaded.isEmpty()) {
                return new Claimed(claim, policy(claim, task).payloadGone());
            }
            claim = loaded.get();
        } catch (KafkaException unreachable) {
            LOG.debug("Failed to read raw event: {}", task.record(), unreachable);
            return new Claimed(claim, policy(claim, task).payloadUnreachable());
        }
        RowDecision decision = findHandler(connection, task, claim);
        // For an external handler the lease counts the attempt after a crash.
        if (decision instanceof RowDecision.RunHandler run
                && !(run.handler() instanceof ExternalHandler)
                && suspects.needsProvisionalFailure(task)) {
            suspects.commitProvisionalFailure(
                    connection, task, claim, policy(claim, task).provisionalFailure());
            return claim(connection, task);
        }
        return new Claimed(claim, decision);
    }

    /** The decision that the router or an earlier run has already made, if any. */
    private @Nullable RowDecision earlierDecision(RowTask task, Claim claim) {
        if (task.record().row().rejected()) {
            return policy(claim, task).rejectedByRouter(task.record().headers());
        }
        RowDecision unstamped = ClaimState.of(task).unstamped;
        if (unstamped != null) {
            return unstamped;
        }
        return suspects.crashedInLastAttempt(claim.requireRow()) ? FailurePolicy.CRASHED_IN_LAST_ATTEMPT : null;
    }

    private RowDecision findHandler(Connection connection, RowTask task, Claim claim) throws SQLException {
        Optional<CommandHandler> handler = context.channel().handlers().findHandler(claim);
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
            return policy(claim, task).eventHandlerMissing();
        }
        RowDecision decision =
                policy(claim, task).handlerMissing(wait, context.pauses().describeMissingHandler(claim.name()));
        if (decision instanceof RowDecision.Pause) {
            // Commits with the stamp.
            context.pauses().pauseForMissingHandler(connection, claim.name());
        }
        return decision;
    }

    private FailurePolicy policy(Claim claim, RowTask task) {
        return context.channel().policy(claim, task);
    }
}
