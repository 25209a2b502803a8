package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.hold.Holds;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.settle.Replies;

/**
 * The collaborators shared by all workers of one channel, that is, of commands or of one subscription.
 *
 * @param pool supplies connections with autocommit off
 * @param database pauses the workers during a database outage
 */
public record Channel(
        HikariDataSource pool,
        RowTable table,
        Handling handling,
        RunRules rules,
        SourceGate database,
        Holds pauses,
        Replies replies,
        MissingGrants grants,
        ExecutorMetrics metrics) {}
