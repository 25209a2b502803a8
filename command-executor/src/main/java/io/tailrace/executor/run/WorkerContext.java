package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.executor.claim.RowTable;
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
        RunSettings settings,
        DatabaseMonitor database,
        PauseManager pauses,
        ReplySender replies,
        MissingGrants grants,
        ExecutorMetrics metrics) {}
