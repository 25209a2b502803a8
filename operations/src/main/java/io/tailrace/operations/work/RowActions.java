package io.tailrace.operations.work;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.WorkTable;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * An operator's changes to commands and to the events that wait in a subscription, on one connection. Each change is a
 * transaction that locks the row without waiting, and tells the router through the WAL. A channel is {@code commands} or
 * a subscription's name. Not thread-safe.
 */
public final class RowActions {

    /** The result of an action on a row. The schema's SQL functions return the same names. */
    public enum ActionResult {
        OK,
        /** The row is locked or leased, usually by a worker. */
        RUNNING,
        NOT_FOUND,
        NOT_PENDING,
        NOT_DEAD,
        /** The command has no ordering key, so there is nothing to skip. */
        NOT_HALTED,
        /** The key has an earlier row. */
        NOT_HEAD,
        /** A pending command has the same dedup key, and does not wait behind the dead one. */
        DUPLICATE;

        /** Returns the name in lower case with hyphens. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public interface Work<T> {
        T apply(RowActions actions) throws SQLException;
    }

    private interface Change<T> {
        T make() throws SQLException;
    }

    /** The inbox's key begins with the subscription, so this jumps from one to the next. */
    private static final String SUBSCRIPTIONS = """
            WITH RECURSIVE s (name) AS (
                SELECT min(subscription) FROM ${inbox}
                UNION ALL SELECT (SELECT min(subscription) FROM ${inbox} WHERE subscription > s.name) FROM s WHERE s.name IS NOT NULL)
            SELECT name, status = 'PENDING' FROM s, LATERAL (SELECT status FROM ${inbox} WHERE subscription = s.name AND event_id = ? LIMIT 1) d""";

    /** If only one version of an event lacks a handler, its hold has that version, although its name may not. */
    private static final String PENDING_OF_NAME = """
            SELECT r.${id} FROM ${table} r WHERE ${channel r} = ? AND (r.${name} LIKE ? OR r.hold = ?) AND r.status = 'PENDING'
            ORDER BY r.place DESC, r.created_at DESC""";

    private static final String OF_EVENT = " WHERE d.subscription = ? AND d.event_id = ?";

    /** A claim holds this lock while the handler runs, also if the event has no row yet. */
    private static final String LOCK_EVENT = "SELECT pg_try_advisory_xact_lock(${schema.lock_key}(?::text, ?::uuid))";

    private static final String TAKE_EVENT =
            "SELECT CASE WHEN status <> 'PENDING' THEN 'NOT_PENDING' WHEN claimed_until > clock_timestamp() THEN 'RUNNING' ELSE 'OK' END FROM ${inbox} d"
                    + OF_EVENT + " FOR UPDATE SKIP LOCKED";

    /** Any other event is due already, or waits only for an earlier one. */
    private static final String WAKE_EVENT = "SELECT ${schema.wake_delivery}(subscription, event_id) FROM ${inbox} d"
            + OF_EVENT + " AND (hold IS NOT NULL OR not_before > clock_timestamp())";

    /** The router dispatches the event once more. The executor finds it cancelled, and its reply frees the key. */
    private static final String CANCEL_EVENT = """
            WITH cancelled AS (
                UPDATE ${inbox} d SET status = 'CANCELLED', completed_at = clock_timestamp(), turn = turn + 1, not_before = NULL,
                    hold = NULL, claim_token = NULL, claimed_until = NULL
            """ + OF_EVENT + """
                RETURNING d AS event)
            SELECT ${schema.emit_event_due}(event, (event).turn) FROM cancelled WHERE (event).place IS NOT NULL""";

    private static final String CANCEL_DEAD = """
            WITH taken AS MATERIALIZED (SELECT c.id FROM ${commands} c WHERE c.id = ANY (?) FOR UPDATE SKIP LOCKED),
            given AS (
                UPDATE ${commands} c SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
                WHERE c.id = ANY (ARRAY(TABLE taken)) AND c.status = 'DEAD' AND (? OR NOT c.halts) RETURNING c AS command)
            SELECT (g.command).id, CASE WHEN (g.command).ordering_key IS NOT NULL THEN ${schema.emit_control}('${action}', g.command) END FROM given g""";

    private final Connection connection;
    private final TableNames tables;
    private final NamedSql sql;
    private final boolean isDryRun;

    /** @param isDryRun whether to report the result of each change and then roll the change back */
    public RowActions(Connection connection, TableNames tables, boolean isDryRun) {
        this.connection = connection;
        this.tables = tables;
        this.sql = NamedSql.of(tables);
        this.isDryRun = isDryRun;
    }

    /** Opens one connection for all changes of the work. */
    public static <T> T run(SourceConfig source, boolean isDryRun, Work<T> work) {
        return new OperatorDatabase(source)
                .call("changing rows", connection -> work.apply(new RowActions(connection, source.tables(), isDryRun)));
    }

    /**
     * Returns the channels that an id alone can mean, at least one. A command comes first, because its id has always meant
     * it. Several are returned only if the event is pending in each.
     */
    public List<String> channelsOf(UUID id) throws SQLException {
        record Found(String subscription, boolean isPending) {}
        if (Sql.isTrue(connection, sql.fill("SELECT true FROM ${commands} WHERE id = ?"), id)) {
            return List.of(Topics.COMMANDS);
        }
        List<Found> all = Sql.list(
                connection, sql.fill(SUBSCRIPTIONS), row -> new Found(row.getString(1), row.getBoolean(2)), id);
        List<String> pending =
                all.stream().filter(Found::isPending).map(Found::subscription).toList();
        return pending.isEmpty()
                ? List.of(all.isEmpty() ? Topics.COMMANDS : all.getFirst().subscription())
                : pending;
    }

    /**
     * Returns the pending rows of a name, the last in its key first. Cancelling them in this order frees a key only when
     * none of them is left behind it. Reads all rows of the channel.
     *
     * @param name an exact name, or a prefix followed by {@code .*}
     */
    public List<UUID> pendingOf(String channel, String name) throws SQLException {
        return Sql.list(
                connection,
                WorkTable.of(channel).sql(tables).fill(PENDING_OF_NAME),
                row -> row.getObject(1, UUID.class),
                channel,
                CommandAdmin.likePattern(name),
                name);
    }

    /** Makes a pending row due now. It still waits for earlier rows of its key, for a pause and for a limit. */
    public ActionResult runNow(String channel, UUID id) throws SQLException {
        return channel.equals(Topics.COMMANDS) ? call("run_command_now", id) : changeEvent(channel, id, WAKE_EVENT);
    }

    /** Cancels a pending row. A running command is not retried, and a running event is unchanged. */
    public Cancellation cancel(String channel, UUID id) throws SQLException {
        return channel.equals(Topics.COMMANDS)
                ? cancelCommands(List.of(id)).getFirst()
                : new Cancellation(changeEvent(channel, id, CANCEL_EVENT), false);
    }

    /** Cancels commands in one transaction, so that none of them runs because another has freed its key. Each may take a lock. */
    public List<Cancellation> cancelCommands(List<UUID> ids) throws SQLException {
        return inTransaction(() -> {
            List<Cancellation> results = new ArrayList<>();
            for (UUID id : ids) {
                results.add(CancelRequests.request(connection, tables, id));
            }
            return results;
        });
    }

    /** Makes a dead command pending and resets its attempts. */
    public ActionResult requeue(UUID id) throws SQLException {
        return call("requeue_command", id);
    }

    /**
     * Returns the cause of {@link ActionResult#DUPLICATE} and its remedies. The discard comes first, because it frees a
     * stopped key even if the pending command is stuck too.
     */
    public static String explainDuplicate(String deadId, Optional<UUID> pending) {
        return ("%s has the same dedup key; if it does this command's work too, run tailrace dlq discard %s to let the"
                        + " key continue, or else replay again once it has run or is cancelled")
                .formatted(pending.map(id -> "the pending command " + id).orElse("a pending command"), deadId);
    }

    /** Lets a stopped key continue past its dead command. */
    public ActionResult skip(UUID id) throws SQLException {
        return call("skip_command", id);
    }

    /**
     * Returns why an operator's due time is refused: it is over a minute past by the database's clock, so the command
     * would run at once.
     */
    public Optional<String> objectionToDueTime(OffsetDateTime runAt) throws SQLException {
        OffsetDateTime now =
                Sql.one(connection, "SELECT clock_timestamp()", row -> row.getObject(1, OffsetDateTime.class));
        return runAt.isBefore(now.minusMinutes(1))
                ? Optional.of(
                        "The due time %s is in the past, so nothing was changed. Give a later time, or run the command now."
                                .formatted(runAt))
                : Optional.empty();
    }

    /** Changes the due time of a pending command. An operator's time must pass {@link #objectionToDueTime} first. */
    public ActionResult reschedule(UUID id, OffsetDateTime runAt) throws SQLException {
        return call("reschedule_command", id, runAt);
    }

    /**
     * Cancels dead commands, so that they can no longer be replayed. Their dead letters are not removed.
     *
     * @param unblockKeys whether to cancel a row that stops its key
     * @return the cancelled commands, which excludes those that are locked
     */
    public Set<UUID> cancelDead(List<UUID> ids, boolean unblockKeys) throws SQLException {
        String cancel = sql.with("action", ControlAction.CANCEL.text()).fill(CANCEL_DEAD);
        return inTransaction(() -> Set.copyOf(Sql.list(
                connection,
                cancel,
                row -> row.getObject(1, UUID.class),
                connection.createArrayOf("uuid", ids.toArray()),
                unblockKeys)));
    }

    private ActionResult changeEvent(String subscription, UUID id, String change) throws SQLException {
        return inTransaction(() -> {
            ActionResult taken = takeEvent(subscription, id);
            if (taken == ActionResult.OK) {
                Sql.run(connection, sql.fill(change), subscription, id);
            }
            return taken;
        });
    }

    /** Does for an event what {@code take_command} does for a command. */
    private ActionResult takeEvent(String subscription, UUID id) throws SQLException {
        if (!Sql.isTrue(connection, sql.fill(LOCK_EVENT), subscription, id)) {
            return ActionResult.RUNNING;
        }
        Optional<String> taken = Sql.first(connection, sql.fill(TAKE_EVENT), row -> row.getString(1), subscription, id);
        if (taken.isPresent()) {
            return ActionResult.valueOf(taken.get());
        }
        boolean exists = Sql.isTrue(connection, sql.fill("SELECT true FROM ${inbox} d" + OF_EVENT), subscription, id);
        return exists ? ActionResult.RUNNING : ActionResult.NOT_FOUND;
    }

    private ActionResult call(String function, Object... arguments) throws SQLException {
        return ActionResult.valueOf(inTransaction(() -> call(connection, tables.qualified(function), arguments)));
    }

    /** Calls an SQL function that returns text. */
    static String call(Connection connection, String function, Object... arguments) throws SQLException {
        String parameters = String.join(", ", Collections.nCopies(arguments.length, "?"));
        return Sql.one(connection, "SELECT " + function + "(" + parameters + ")", row -> row.getString(1), arguments);
    }

    private <T> T inTransaction(Change<T> change) throws SQLException {
        connection.setAutoCommit(false);
        T result = change.make();
        if (isDryRun) {
            connection.rollback();
        } else {
            Commits.commit(connection);
        }
        return result;
    }
}
