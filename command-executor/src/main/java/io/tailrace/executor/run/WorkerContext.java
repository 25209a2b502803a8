package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.reply.ReplySender;
import io.tailrace.executor.scrub.RowScrubber;
import org.jspecify.annotations.Nullable;

/**
 * The collaborators shared by all workers of one channel.
 *
 * @param pool supplies connections with autocommit off
 * @param peers null for a subscription, whose events are never forwarded
 * @param database pauses the workers during a database outage
 */
public record WorkerContext(
        Channel channel,
        HikariDataSource pool,
        @Nullable PeerDiscovery peers,
        RawPayloadLoader payloads,
        RowScrubber scrubber,
        DatabaseMonitor database,
        PauseManager pauses,
        ReplySender replies,
        OutcomeLog log,
        ExecutorMetrics metrics) {}
