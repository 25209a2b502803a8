package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.hold.Holds;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.settle.Replies;

/**
 * The collaborators that all workers of one channel share.
 *
 * @param pool its connections are not in autocommit mode
 * @param database pauses the workers during a database outage
 * @param pauses says which names may run
 * @param replies sends answers to the router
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
