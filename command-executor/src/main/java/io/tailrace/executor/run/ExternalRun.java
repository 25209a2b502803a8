package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import org.jspecify.annotations.Nullable;

/**
 * The state of an external handler's run, from the commit of its lease until its result is stamped. One worker uses it at a time.
 *
 * <table>
 * <caption>Crash points</caption>
 * <tr><th>the worker dies after</th><th>the next owner of the partition</th></tr>
 * <tr><td>the lease has committed</td><td>waits until the lease expires, then counts an attempt</td></tr>
 * <tr><td>the effect, before the stamp</td><td>does the same, and the effect happens again: at least once</td></tr>
 * <tr><td>the stamp has committed</td><td>finds the stamp, as for any row</td></tr>
 * </table>
 *
 * <p>A worker that was only suspended finds another token on the row, and writes nothing.
 */
final class ExternalRun {

    final Claim claim;
    final ExternalHandler handler;
    final boolean probe;
    final ExternalLease lease;

    /** False while the commit of the lease is in doubt. */
    boolean started;

    /** Null after a success. Before the run it returns the lease without using an attempt. */
    @Nullable
    RowDecision failure = new RowDecision.ClaimAgain(BackoffReason.LOST);

    ExternalRun(WorkerContext context, Claim claim, ExternalHandler handler, boolean probe) {
        this.claim = claim;
        this.handler = handler;
        this.probe = probe;
        this.lease = new ExternalLease(context, claim);
    }
}
