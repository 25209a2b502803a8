package io.tailrace.engine.source;

import io.tailrace.contract.Daemons;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Publication;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at slot and publication at intervals, also while no engine streams: log that piles up is seen exactly when the engine
 * cannot stream. One short query over a connection that is kept between beats; when the database does not answer it is given up,
 * nothing is known, and the next beat tries again. Takes no lock and changes nothing.
 *
 * <p>A thread of its own; thread-safe.
 */
public final class SlotWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SlotWatch.class);

    /** More often tells nothing new. */
    private static final Duration SHORTEST_BEAT = Duration.ofSeconds(1);

    // safe_wal_size and invalidation came and changed with versions: to_jsonb reads what there is. A standby has no
    // current LSN.
    private static final String QUERY = """
            SELECT (server.lsn - '0/0')::bigint AS end_lsn,
                   coalesce(pg_wal_lsn_diff(server.lsn, s.restart_lsn), 0)::bigint AS retained,
                   coalesce(pg_wal_lsn_diff(server.lsn, s.confirmed_flush_lsn), 0)::bigint AS unconfirmed,
                   s.safe_wal_size,
                   coalesce(s.wal_status, 'lost') AS wal_status,
                   s.active,
                   coalesce(a.wait_event_type IN ('Client', 'Activity'), false) AS waits,
                   to_jsonb(s) ->> 'failover' AS failover,
                   (extract(epoch FROM clock_timestamp()) * 1000)::bigint AS server_millis
              FROM pg_replication_slots s LEFT JOIN pg_stat_activity a ON a.pid = s.active_pid,
                   (SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
                                ELSE pg_current_wal_lsn() END AS lsn) server
             WHERE s.slot_name = ?
            """;

    private final SourceConnections connections;
    private final String slot;
    private final Clock clock;
    private final Preflight expected;
    private final ScheduledExecutorService beat;

    private volatile Optional<SlotFigures> figures = Optional.empty();
    private volatile Consumer<String> published = version -> {};

    // Of the beat's thread, until the watch is closed.
    private volatile @Nullable Connection connection;
    private String status = "reserved";

    private boolean failoverMissing;

    /** A watch that has not begun. */
    public SlotWatch(SourceConnections connections, Preflight expected, Clock clock) {
        this.connections = connections;
        this.expected = expected;
        this.slot = expected.slotName();
        this.clock = clock;
        this.beat = Daemons.timer("tailrace-watch-" + slot, 1);
    }

    /** The result of the last check; empty if there is no slot, the server does not answer, or the watch is closed. */
    public Optional<SlotFigures> figures() {
        return beat.isShutdown() ? Optional.empty() : figures;
    }

    /** Sets what to do when the publication is seen in another version. Replaces the previous action. */
    public void onPublicationChange(String version, Runnable action) {
        published = seen -> {
            if (!seen.equals(version)) {
                action.run();
            }
        };
    }

    /** Begins, with the first look at once. */
    public void start(Duration interval) {
        Duration pause = interval.compareTo(SHORTEST_BEAT) < 0 ? SHORTEST_BEAT : interval;
        var unused = beat.scheduleWithFixedDelay(this::look, 0, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Ends; a look that is under way ends with the connections. */
    @Override
    public void close() {
        beat.shutdownNow();
        drop();
    }

    private void look() {
        Optional<SlotFigures> seen = Optional.empty();
        try {
            seen = ask();
        } catch (SQLException notNow) {
            LOG.debug("The slot cannot be looked at now: slot={}", slot, notNow);
            drop();
        } catch (RuntimeException bug) {
            // What a scheduled task throws ends it without a word.
            LOG.warn("The watch of the slot failed: slot={}", slot, bug);
            drop();
        }
        seen.ifPresent(this::edges);
        figures = seen;
    }

    private Optional<SlotFigures> ask() throws SQLException {
        Connection kept = connection;
        if (kept == null) {
            kept = connections.sql("tailrace-watch-" + slot);
            connection = kept;
        }
        published.accept(expected.version(Publication.read(kept, expected.publicationName())));
        Instant asked = clock.instant();
        return Sql.first(kept, QUERY, row -> read(row, asked), slot);
    }

    private SlotFigures read(ResultSet row, Instant asked) throws SQLException {
        // Halfway through the question is as good a guess as there is of when the server looked at its clock.
        Duration travel = Duration.between(asked, clock.instant());
        Instant here = asked.plus(travel.dividedBy(2));
        return new SlotFigures(
                row.getLong("end_lsn"),
                row.getLong("retained"),
                row.getLong("unconfirmed"),
                Optional.ofNullable(Sql.nullableLong(row, "safe_wal_size")),
                row.getString("wal_status"),
                row.getBoolean("active"),
                row.getBoolean("waits"),
                Optional.ofNullable(row.getString("failover")).map(Boolean::valueOf),
                Duration.between(here, Instant.ofEpochMilli(row.getLong("server_millis"))));
    }

    private void edges(SlotFigures seen) {
        if (!seen.walStatus().equals(status)) {
            status = seen.walStatus();
            switch (status) {
                case "unreserved" ->
                    LOG.error(
                            "The server will throw away log that slot {} has not read, at its next checkpoint: retainedBytes={}."
                                    + " Raise max_slot_wal_keep_size now, or remove what delays the engine: see /health/ready",
                            slot,
                            seen.retainedBytes());
                case "lost" ->
                    LOG.error(
                            "Slot {} is lost: the server has thrown away log that was not read. Run tailrace engine check for the steps to recover",
                            slot);
                default -> LOG.info("Slot {} is {}: retainedBytes={}", slot, status, seen.retainedBytes());
            }
        }
        boolean missing = seen.failover().filter(failover -> !failover).isPresent();
        if (missing && !failoverMissing) {
            LOG.warn(
                    "Slot {} is no failover slot: when a standby is promoted it is gone, and rows have to be published again."
                            + " If there is a standby, stop the engine and run over a replication connection:"
                            + " ALTER_REPLICATION_SLOT {} ( FAILOVER true )",
                    slot,
                    slot);
        }
        failoverMissing = missing;
    }

    private void drop() {
        SourceConnections.closeQuietly(connection);
        connection = null;
    }
}
