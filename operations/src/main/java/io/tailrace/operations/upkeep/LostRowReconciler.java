package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.progress.ConsumerLagCheck;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.operations.progress.InFlightRows;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects lost commands or subscription events and dispatches them again. A row counts as lost if it is overdue
 * although the engine, router and executors have caught up.
 *
 * <p>While a part lags, overdue rows are only reported. Rows that an executor is working on are excluded. Duplicates,
 * as in a lane that is being drained, are harmless: the router drops a command that it already has, and the row's
 * revision fences the rest. Not thread-safe.
 */
final class LostRowReconciler {

    /** A running engine confirms within a few heartbeats. */
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(LostRowReconciler.class);

    private final String source;
    private final String channel;
    private final Duration overdue;
    private final OverdueTable rows;
    private final Optional<EngineProgress> engine;
    private final ConsumerLagCheck lagCheck;
    private final UpkeepMetrics metrics;
    private final InstantSource clock;

    /** The lag found by the last pass, or empty. Only its start and end are logged. */
    private String lastLag = "";

    /** @param channel commands, which are sent through the WAL, or a subscription, whose events go straight to its executors */
    LostRowReconciler(
            TailraceConfig config, String channel, Duration overdue, UpkeepMetrics metrics, InstantSource clock) {
        boolean isCommands = channel.equals(Topics.COMMANDS);
        this.source = config.source().name();
        this.channel = channel;
        this.overdue = overdue;
        this.rows = isCommands ? new OverdueCommands(config.source().tables()) : new OverdueInboxRows(config, channel);
        this.engine = isCommands ? Optional.of(new EngineProgress(config)) : Optional.empty();
        this.lagCheck = new ConsumerLagCheck(config, channel);
        this.metrics = metrics;
        this.clock = clock;
    }

    /**
     * Runs a pass of each channel, even if one fails, and then throws the first failure. One scan counts the rows of all.
     * Kafka and the table are read again only for a channel that has overdue rows.
     *
     * @param all they must have the same table, source and overdue time
     * @param search for the first scan. The further ones hurry, because they rely on what the parts have just reported
     */
    static void runPasses(List<LostRowReconciler> all, Connection connection, TableScanner search) throws SQLException {
        if (all.isEmpty()) {
            return;
        }
        LostRowReconciler any = all.getFirst();
        List<String> channels = all.stream().map(each -> each.channel).toList();
        Map<String, OverdueCounts> counts =
                any.rows.count(connection, channels, any.overdue, InFlightRows.NONE, search);
        IndependentSteps steps = new IndependentSteps(search.stop());
        for (LostRowReconciler each : all) {
            steps.run(() ->
                    each.runPass(connection, counts.getOrDefault(each.channel, OverdueCounts.NONE), search.stop()));
        }
        steps.throwFirstFailure();
    }

    private void runPass(Connection connection, OverdueCounts counts, StopSignal stop) throws SQLException {
        if (counts.rows() == 0) {
            metrics.recordOverdue(channel, counts, false);
            logLagChange("");
            return;
        }
        ConsumerLagCheck.LagResult lagResult;
        try {
            lagResult = checkLag(connection, stop);
        } catch (KafkaException unknown) {
            // The same outage has probably made the rows overdue, so it must not hide them.
            metrics.recordOverdue(channel, counts, true);
            throw unknown;
        }
        if (!stop.sleep(Duration.ZERO)) {
            return; // Shutdown ended the wait; do not report that as lag.
        }
        if (lagResult.lag().isPresent()) {
            metrics.recordOverdue(channel, counts, true);
            logLagChange(lagResult.lag().get());
            return;
        }
        InFlightRows inFlight = lagResult.inFlight();
        OverdueCounts lost = inFlight.isEmpty() ? counts : rows.count(connection, overdue, inFlight, stop);
        if (lost.rows() == 0) {
            metrics.recordOverdue(channel, counts, true);
            logLagChange("the executor is still working on all overdue rows");
            return;
        }
        metrics.recordOverdue(channel, lost, false);
        logLagChange("");
        redispatch(connection, inFlight, stop);
    }

    private void redispatch(Connection connection, InFlightRows inFlight, StopSignal stop) throws SQLException {
        OverdueCounts dispatched = rows.redispatch(connection, overdue, inFlight, stop);
        metrics.recordDispatched(dispatched);
        if (dispatched.rows() > 0) {
            LOG.warn(
                    "Rows were overdue and presumed lost on their way through Kafka,"
                            + " so they were sent again: source={} of={} pending={} dead={}",
                    source,
                    channel,
                    dispatched.pending(),
                    dispatched.dead());
        }
    }

    /**
     * Checks for lag as of half the overdue threshold ago. The other half allows for clock skew and transit time, so
     * that a row in a busy pipeline does not count as lost.
     */
    private ConsumerLagCheck.LagResult checkLag(Connection connection, StopSignal stop) throws SQLException {
        if (engine.isPresent()
                && engine.get().awaitConfirmed(connection, ENGINE_TIMEOUT, stop).isEmpty()) {
            return ConsumerLagCheck.LagResult.lagging("the engine has not confirmed the current WAL position");
        }
        return lagCheck.check(clock.millis() - overdue.toMillis() / 2);
    }

    private void logLagChange(String lag) {
        boolean changed = lag.isEmpty() != lastLag.isEmpty();
        if (changed && lag.isEmpty()) {
            LOG.info(
                    "Processing has caught up; rows that are still overdue can be sent again: source={} of={}",
                    source,
                    channel);
        } else if (changed) {
            LOG.warn(
                    "Rows are overdue because the engine, router or executor lags;"
                            + " none is sent again until it has caught up: source={} of={} {}",
                    source,
                    channel,
                    lag);
        }
        lastLag = lag;
    }
}
