package io.tailrace.operations.reconcile;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.operations.DueOrder;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;

/** Sends all pending and dead commands to the router again, as WAL control messages. */
final class CommandReconciler {

    private static final int BATCH_ROWS = 1_000;

    private static final String FIND =
            "SELECT r.id, r.status, '%s' FROM %s r WHERE r.status IN ('PENDING', 'DEAD') ORDER BY " + DueOrder.SORT_KEYS
                    + ", r.id";

    /**
     * A command without a place keeps its revision: its first record may still be on its way, and is ahead of newer
     * commands. A leased one keeps it so that its handler can complete it. A token without an end is no lease, but
     * marks a snooze.
     */
    private static final String RAISE_REVISIONS = """
            UPDATE ${commands} c SET turn = greatest(c.turn + 1, ${new_revision})
            FROM unnest(?::uuid[]) AS f (id),
                LATERAL (SELECT FROM ${commands} r WHERE r.id = f.id AND r.status IN ('PENDING', 'DEAD')
                    AND r.place IS NOT NULL AND (r.claim_token IS NULL OR r.claimed_until IS NULL) FOR UPDATE SKIP LOCKED) locked
            WHERE c.id = f.id""";

    /** The router dispatches a woken command at once, so one that is not due is only scheduled. Reads no payload. */
    private static final String SEND = """
            SELECT ${schema.emit_control}(CASE WHEN o.place IS NULL AND o.run_at > clock_timestamp() THEN '${if_early}' ELSE '${if_due}' END,
                json_populate_record(NULL::${commands}, row_to_json(o)))
            FROM unnest(?::uuid[]) WITH ORDINALITY AS f (id, n),
                LATERAL (SELECT r.id, r.command_name, r.ordering_key, r.turn, r.place, r.not_before, r.run_at
                    FROM ${commands} r WHERE r.id = f.id AND r.status IN ('PENDING', 'DEAD') AND ${lock_to_send} LIMIT 1) o
            ORDER BY f.n""";

    private final OperatorDatabase database;
    private final TableNames tables;
    private final String table;
    private final boolean dryRun;

    CommandReconciler(SourceConfig source, boolean dryRun) {
        this.database = new OperatorDatabase(source);
        this.tables = source.tables();
        this.table = tables.qualified(tables.internalCommand());
        this.dryRun = dryRun;
    }

    Reconciliation.Counts run() {
        UnfinishedRows rows =
                UnfinishedRows.read(database, findQuery()).getOrDefault(Topics.COMMANDS, UnfinishedRows.NONE);
        Reconciliation.Counts counts =
                new Reconciliation.Counts(Topics.COMMANDS, rows.pending(), rows.dead(), 0, 0, 0, 0);
        if (dryRun) {
            return counts;
        }

        return database.call("sending commands again", connection -> {
            connection.setAutoCommit(false);
            send(connection, rows.ids());
            return counts;
        });
    }

    String findQuery() {
        return FIND.formatted(Topics.COMMANDS, table);
    }

    /** Commits after each batch. */
    void send(Connection connection, List<UUID> commands) throws SQLException {
        NamedSql sql = NamedSql.of(tables)
                .with("new_revision", UnfinishedRows.NEW_REVISION)
                .with("if_early", ControlAction.RESCHEDULE.text())
                .with("if_due", ControlAction.WAKE.text())
                .with("lock_to_send", DueOrder.lockToSend(table));
        for (List<UUID> batch :
                commands.stream().gather(Gatherers.windowFixed(BATCH_ROWS)).toList()) {
            Array ids = Sql.array(connection, "uuid", batch, id -> id);
            Sql.run(connection, sql.fill(RAISE_REVISIONS), ids);
            Sql.run(connection, sql.fill(SEND), ids);
            connection.commit();
        }
    }
}
