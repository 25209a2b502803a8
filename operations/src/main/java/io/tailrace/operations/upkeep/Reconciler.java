package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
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
final class Reconciler {

    /** A running engine confirms within a few heartbeats. */
    private static final Duration ENGINE_PATIENCE = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    private final String source;
    private final String x;
    private final Duration overdue;
    private final OverdueTable rows;
    private final Optional<EngineRead> engine;
    private final Readers readers;
    private final UpkeepMetrics metrics;
    private final InstantSource clock;

    /** The lag found by the last pass, or empty. Only its start and end are logged. */
    private String told = "";

    /** @param x commands, which are sent through the WAL, or a subscription, whose events go straight to its executors */
    Reconciler(TailraceConfig config, String x, Duration overdue, UpkeepMetrics metrics, InstantSource clock) {
        boolean isCommands = x.equals(Topics.COMMANDS);
        this.source = config.source().name();
        this.x = x;
        this.overdue = overdue;
        this.rows = isCommands ? new OverdueRows(config.source().tables()) : new OverdueDeliveries(config, x);
        this.engine = isCommands ? Optional.of(new EngineRead(config.slot())) : Optional.empty();
        this.readers = new Readers(config, x);
        this.metrics = metrics;
        this.clock = clock;
    }

    /** Runs one pass. Kafka is queried only if rows are overdue. */
    void pass(Connection connection, Waiting waiting) throws SQLException {
        Seen seen = rows.count(connection, overdue, InHand.NONE, waiting);
        if (seen.rows() == 0) {
            metrics.overdue(x, seen, false);
            tell("");
            return;
        }
        Readers.Passed passed = passed(connection, waiting);
        if (!waiting.forTime(Duration.ZERO)) {
            return; // Shutdown ended the wait; do not report that as lag.
        }
        if (passed.behind().isPresent()) {
            metrics.overdue(x, seen, true);
            tell(passed.behind().get());
            return;
        }
        InHand busy = passed.inHand();
        Seen lost = busy.isEmpty() ? seen : rows.count(connection, overdue, busy, waiting);
        if (lost.rows() == 0) {
            metrics.overdue(x, seen, true);
            tell("the executor is still working on all overdue rows");
            return;
        }
        metrics.overdue(x, lost, false);
        tell("");
        wake(connection, busy, waiting);
    }

    private void wake(Connection connection, InHand busy, Waiting waiting) throws SQLException {
        Seen woken = rows.wake(connection, overdue, busy, waiting);
        metrics.woken(woken);
        if (woken.rows() > 0) {
            LOG.warn(
                    "Dispatched overdue rows again: source={} of={} pending={} dead={}",
                    source,
                    x,
                    woken.pending(),
                    woken.dead());
        }
    }

    /**
     * Checks for lag as of half the overdue threshold ago. The other half allows for clock skew and transit time, so
     * that a row in a busy pipeline does not count as lost.
     */
    private Readers.Passed passed(Connection connection, Waiting waiting) throws SQLException {
        if (engine.isPresent()
                && engine.get().all(connection, ENGINE_PATIENCE, waiting).isEmpty()) {
            return Readers.Passed.not("the engine has not confirmed the current WAL position");
        }
        return readers.passed(clock.millis() - overdue.toMillis() / 2);
    }

    private void tell(String lag) {
        boolean isNews = lag.isEmpty() != told.isEmpty();
        if (isNews && lag.isEmpty()) {
            LOG.info("Lag no longer delays overdue rows: source={} of={}", source, x);
        } else if (isNews) {
            LOG.warn(
                    "Rows are overdue because a part lags; upkeep dispatches none until it has caught up: source={} of={} {}",
                    source,
                    x,
                    lag);
        }
        told = lag;
    }
}
