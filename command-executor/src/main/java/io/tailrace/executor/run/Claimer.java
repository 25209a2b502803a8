package io.tailrace.executor.run;

import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.Until;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Claims a due row and decides whether its handler runs. Thread-safe. */
record Claimer(Channel channel, CrashSuspects suspects, ClaimTroubles troubles) {

    private static final Decision REPORT = new Decision.Report();

    private static final Decision TAKE_PLACE = new Decision.Wait(0, Until.after(Duration.ZERO), null, Outcome.SNOOZED);

    private static final Decision AWAIT_PEER = new Decision.Wait(
            0,
            Until.after(Duration.ofSeconds(1)),
            ErrorTrail.of(
                    "HandlerElsewhere",
                    "cannot forward the command: the executors that may have its handler own no known partition; if this "
                            + "persists, run fewer executors"),
            Outcome.UNAVAILABLE);

    /** A claim in an open transaction, and the next action for its row. */
    record Claimed(Claim claim, Decision decision) {}

    Claimed claim(Connection connection, Task task) throws SQLException {
        Claim claim = suspects.claim(connection, task);
        troubles.claimed(connection, task, claim.verdict());
        Decision withoutRun = switch (claim.verdict()) {
            case BUSY, UNSEEN, EARLY, GONE, SETTLED, REPEAT, DEAD, BEHIND -> REPORT;
            case EXPIRED -> Decisions.expired(facts(task, claim));
            case RUN -> earlierDecision(task, claim);
        };
        if (withoutRun != null) {
            return new Claimed(claim, withoutRun);
        }
        Handling.Whole loaded = channel.handling().whole(claim);
        if (loaded.missing() != null) {
            return new Claimed(claim, Decisions.incomplete(loaded.missing(), facts(task, claim)));
        }
        claim = loaded.claim();
        Decision decision = findHandler(connection, task, claim);
        // For an external handler the lease counts the attempt after a crash.
        if (decision instanceof Decision.Run run
                && !(run.handler() instanceof ExternalHandler)
                && suspects.needsProvisionalFailure(task)) {
            suspects.commitProvisionalFailure(connection, task, claim, Decisions.workerDied(facts(task, claim)));
            return claim(connection, task);
        }
        return new Claimed(claim, decision);
    }

    /** The decision that the router or an earlier run has already made, if any. */
    private @Nullable Decision earlierDecision(Task task, Claim claim) {
        if (task.record().row().bury()) {
            return Decisions.rejectedByRouter(
                    task.record().headers(), facts(task, claim).veil());
        }
        Decision unstamped = ClaimState.of(task).unstamped;
        if (unstamped != null) {
            return unstamped;
        }
        return suspects.crashedInLastAttempt(claim.theRow()) ? Decisions.diedOfIt() : null;
    }

    private Decision findHandler(Connection connection, Task task, Claim claim) throws SQLException {
        Optional<CommandHandler> handler = channel.handling().handlerOf(claim);
        Optional<Peers.Target> peer = handler.isPresent()
                ? Optional.empty()
                : channel.handling().peers().next(task.record());
        if (peer.isPresent()) {
            return forward(task, claim, peer.get());
        }
        return switch (channel.pauses().verdict(connection, claim.name(), claim.id(), handler.isPresent())) {
            case RUN -> new Decision.Run(handler.orElseThrow(), false);
            case PROBE -> new Decision.Run(handler.orElseThrow(), true);
            case HELD -> new Decision.Hold(claim.name(), null);
            case MISSING -> withoutHandler(connection, task, claim, true);
            case UNHANDLED -> withoutHandler(connection, task, claim, false);
        };
    }

    /**
     * The command first gets a place and passes through its lane. That blocks its key, and the router dispatches it
     * again if no executor replies. The claim fences a duplicate.
     */
    private static Decision forward(Task task, Claim claim, Peers.Target peer) {
        if (!task.record().released() || claim.theRow().progress().place() == null) {
            return TAKE_PLACE;
        }
        return peer.partition() == null ? AWAIT_PEER : new Decision.Forward(peer.partition(), peer.forwardedBy());
    }

    /** @param wait whether the row waits for a deployment that has its handler */
    private Decision withoutHandler(Connection connection, Task task, Claim claim, boolean wait) throws SQLException {
        channel.metrics().handlerMissing();
        if (claim.request().event() != null && !wait) {
            return Decisions.missingForEvent(facts(task, claim));
        }
        Decision decision =
                Decisions.missing(claim.theRow(), wait, channel.pauses().whyNot(claim.name()));
        if (decision instanceof Decision.Hold) {
            // Commits with the stamp.
            channel.pauses().missing(connection, claim.name());
        }
        return decision;
    }

    private Decisions.Facts facts(Task task, Claim claim) {
        return channel.rules().facts(claim, ClaimState.of(task).conflicts);
    }
}
