package io.tailrace.operations.work;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.RowState;
import io.tailrace.operations.WorkTable;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The definition of a command's or inbox row's state, as an SQL expression that yields the name of a {@link RowState}.
 * Whatever shows or counts states selects this expression. Only {@code verify} judges by rules of its own, so that it
 * cannot share a mistake with what it checks. Immutable.
 *
 * <p>An executor marks a row as waiting only when it receives it. Until then, the wait is inferred from the pauses, the
 * other rows of the key, and the limits.
 */
public final class StateSql {

    /**
     * The first condition that holds decides. An external handler holds a lease, and any other the row's lock. The
     * lock on a row that is not due belongs to an application that changes it. A row without a place counts as last in its key, because its place will be higher than all existing ones.
     * A row is compared with its key's first place, because for an EXISTS the planner may read the whole queue for each row.
     */
    private static final String STATE = """
            CASE WHEN c.status = 'DEAD' AND c.halts THEN 'STOPPED'
                 WHEN c.status <> 'PENDING' THEN c.status
                 WHEN c.claimed_until > statement_timestamp() OR ${is_at_endpoint}
                      OR (greatest(${run_at c}, c.not_before) <= statement_timestamp()
                          AND c.xmax IN (SELECT backend_xid FROM pg_stat_activity WHERE backend_xid IS NOT NULL)) THEN 'RUNNING'
                 WHEN c.hold IS NULL AND ${run_at c} > statement_timestamp() THEN 'SCHEDULED'
                 WHEN NOT starts_with(c.hold, '${limit_prefix}') OR ${is_paused} THEN 'PAUSED'
                 WHEN c.hold IS NULL AND c.not_before > statement_timestamp() THEN 'RETRYING'
                 WHEN coalesce(c.place, 9223372036854775807) > (SELECT w.place FROM ${table} w
                          WHERE ${same_key w c} AND ${blocks_key w} ORDER BY w.place LIMIT 1) THEN 'BLOCKED'
                 WHEN c.hold IS NOT NULL OR ${is_delayed} THEN 'LIMITED'
                 ELSE 'DUE' END""";

    /** A webhook's endpoint has said that it still works on the command. That counts until the next request is a minute late. */
    private static final String IS_AT_ENDPOINT = """
            (c.claim_token = c.id AND c.claimed_until IS NULL AND c.hold IS NULL
                AND c.not_before > statement_timestamp() - interval '1 minute')""";

    private static final String OF_RUN_LOG =
            "(SELECT ${value} FROM ${schema.run_log} l WHERE l.channel = ${channel c} AND l.id = c.id AND l.row_created_at = c.created_at)";

    private static final String MAY_READ = "SELECT has_table_privilege(to_regclass(?)::oid, 'SELECT')";

    private static final String IS_PAUSED =
            "EXISTS (SELECT FROM ${schema.pause} p WHERE p.subscription = ${channel c} AND "
                    + BreakerScope.sqlCovers("p.name", "c.${name}", "${tenant c}") + ")";

    /** The tenants are the keys of an object, because a limit may bind for thousands of them. */
    private static final String IS_DELAYED = """
            EXISTS (WITH bound AS MATERIALIZED (
                        SELECT pattern, bool_or(tenant IS NULL) AS for_all,
                               jsonb_object_agg(tenant, true) FILTER (WHERE tenant IS NOT NULL) AS tenants
                        FROM ${schema.binding_limits}() WHERE subscription = ${channel c} GROUP BY pattern)
                    SELECT FROM bound b WHERE (b.for_all OR jsonb_exists(b.tenants, coalesce(c.tenant_id, ''))) AND %s)""".formatted(NamePattern.sqlMatches("b.pattern", "c.command_name"));

    private final TableNames tables;
    private final boolean seesPauses;
    private final boolean seesRuns;
    private final LimitView limits;

    private StateSql(TableNames tables, boolean seesPauses, boolean seesRuns, LimitView limits) {
        this.tables = tables;
        this.seesPauses = seesPauses;
        this.seesRuns = seesRuns;
        this.limits = limits;
    }

    /**
     * Leaves out the pauses, runs and limits if the role may not read them, so that it can still count the commands.
     *
     * <p>Forces {@link IndexPlans} in the open transaction, or in a new one, which the caller ends. With statistics from
     * before a backlog, any other transaction could sort a key's whole queue for each of its rows.
     */
    public static StateSql read(Connection connection, TableNames tables) throws SQLException {
        connection.setAutoCommit(false);
        IndexPlans.force(connection);
        return new StateSql(
                tables,
                Sql.isTrue(connection, "SELECT has_table_privilege(?, 'SELECT')", tables.qualified("pause")),
                Sql.isTrue(connection, MAY_READ, tables.qualified(TableNames.RUN_LOG)),
                LimitView.read(connection, tables));
    }

    public LimitView limits() {
        return limits;
    }

    /**
     * Returns the state of the row {@code c}, which must have the table's columns and {@code xmax}. An inbox row has no
     * tenant, so a limit or a tenant's pause shows only once it holds the row.
     */
    public String of(WorkTable table) {
        NamedSql sql = table.sql(tables);
        boolean isCommand = table == WorkTable.COMMANDS;
        boolean mayBeDelayed = isCommand && limits.all().stream().anyMatch(LimitView.Limit::isBinding);
        return sql.with("limit_prefix", LimitConfig.HOLD_PREFIX)
                .with("is_at_endpoint", isCommand ? IS_AT_ENDPOINT : "false")
                .with("is_paused", seesPauses ? sql.fill(IS_PAUSED) : "false")
                .with("is_delayed", mayBeDelayed ? sql.fill(IS_DELAYED) : "false")
                .fill(STATE);
    }

    /** Returns the text from which {@link Runs#parse} reads the runs of the row {@code c}, which must have the table's columns and {@code id}. */
    public String runs(WorkTable table) {
        return ofRunLog(table, Runs.TEXT) + "::text";
    }

    /** Returns a value of the entry {@code l} that {@code run_log} has for the row {@code c}, or null. */
    String ofRunLog(WorkTable table, String value) {
        return seesRuns ? table.sql(tables).with("value", value).fill(OF_RUN_LOG) : "NULL";
    }
}
