package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.reply.ReplySender;

/**
 * The collaborators shared by all workers of one channel, that is, of commands or of one subscription.
 *
 * @param pool supplies connections with autocommit off
 * @param database pauses the workers during a database outage
 */
public record WorkerContext(
        HikariDataSource pool,
        RowTable table,
        ChannelHandlers channelHandlers,
        PeerExecutors peers,
        RawPayloadLoader payloads,
        RunSettings settings,
        CommandScrubber scrubber,
        DatabaseMonitor database,
        PauseManager pauses,
        ReplySender replies,
        MissingGrants grants,
        ExecutorMetrics metrics) {

    FailurePolicy.Inputs decisionInputs(RowTask task, Claim claim) {
        return settings.decisionInputs(claim, ClaimState.of(task).conflicts);
    }
}
