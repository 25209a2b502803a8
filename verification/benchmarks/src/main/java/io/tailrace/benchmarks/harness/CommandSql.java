package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.CommandWork;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.contract.name.TableNames;
import java.util.List;

/**
 * Builds the SQL that creates each contender's command table and inserts commands with identical payloads. In every
 * statement, {@code n} is the command's number.
 */
final class CommandSql {

    static final String COMMANDS =
            BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().internalCommand());

    static final String DELIVERIES = BenchmarkDatabase.tables().qualified(TableNames.DELIVERY);

    /**
     * Tasks that are never due. Without them, a vacuum between the turns would tell the planner that db-scheduler's table
     * is empty, and it would choose plans that scan the table.
     */
    static final String FUTURE_TASKS = """
            INSERT INTO scheduled_tasks (task_name, task_instance, execution_time, picked, version)
            SELECT 'send-reminder', 'later/' || n, now() + interval '1 year' + n * interval '1 s', false, 1
            FROM generate_series(1, 10000) n;
            ANALYZE scheduled_tasks""";

    /** The tables that are truncated before a trial. */
    static final List<String> TABLE_NAMES = List.of(
            COMMANDS,
            BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().outbox()),
            "scheduled_tasks",
            "effect");

    /** The table of db-scheduler, as its guide recommends it, and the effect table. */
    static final String CREATE_TABLES = """
            CREATE TABLE scheduled_tasks (
                task_name            text NOT NULL,
                task_instance        text NOT NULL,
                task_data            bytea,
                execution_time       timestamptz NOT NULL,
                picked               boolean NOT NULL,
                picked_by            text,
                last_success         timestamptz,
                last_failure         timestamptz,
                consecutive_failures integer,
                last_heartbeat       timestamptz,
                version              bigint NOT NULL,
                priority             smallint,
                PRIMARY KEY (task_name, task_instance)
            );
            CREATE INDEX ON scheduled_tasks (execution_time);
            CREATE INDEX ON scheduled_tasks (last_heartbeat);
            CREATE TABLE effect (
                seq          bigint GENERATED ALWAYS AS IDENTITY,
                number       bigint NOT NULL,
                key          text NOT NULL,
                began_micros bigint NOT NULL,
                written_at   timestamptz NOT NULL DEFAULT clock_timestamp()
            )""";

    private static final String COLUMNS = "tenant_id, user_id, ordering_key, payload";

    private CommandSql() {}

    /** SQL expressions over {@code n} for a command's columns. */
    record CommandMix(String name, String tenant, String user, String key, String payload) {

        CommandMix(String key) {
            this("'" + CommandWork.NAME + "'", "NULL", "NULL", key, RowSql.PAYLOAD);
        }

        /** Commands that are spread over this many keys. */
        static CommandMix ofKeys(int keys) {
            return new CommandMix("'order-' || n % " + keys);
        }

        CommandMix named(String text) {
            return new CommandMix("'" + text + "'", tenant, user, key, payload);
        }

        CommandMix ofTenant(String text) {
            return new CommandMix(name, "'" + text + "'", user, key, payload);
        }

        /** The values for {@link #COLUMNS}. */
        private String values() {
            return "%s, %s, %s, (%s)::json".formatted(tenant, user, key, payload);
        }
    }

    /** Returns an INSERT of one immediately due command for each {@code n} in {@code numbers}. */
    static String write(Contender contender, String numbers, CommandMix mix) {
        if (contender.isTailrace()) {
            return "INSERT INTO %s (command_name, %s) SELECT %s, %s FROM %s"
                    .formatted(COMMANDS, COLUMNS, mix.name(), mix.values(), numbers);
        }
        // It has no columns for the tenant and the user, so they are part of the instance's name.
        return "INSERT INTO scheduled_tasks (task_name, task_instance, task_data, execution_time, picked, version)"
                + " SELECT %s, concat(%s, '/', %s, %s, n), convert_to(%s, 'UTF8'), clock_timestamp(), false, 1 FROM %s"
                        .formatted(
                                mix.name(),
                                mix.key(),
                                mix.tenant() + " || ':'",
                                mix.user() + " || ':'",
                                mix.payload(),
                                numbers);
    }

    /** Returns a server-side loop that inserts commands {@code from} to {@code to} - 1. */
    static String fill(Contender contender, int from, int to, int perTransaction, CommandMix mix) {
        return RowSql.inTransactions(from, to, perTransaction, write(contender, numbers(to, perTransaction), mix));
    }

    /** As {@link #fill}, for events that have the same columns as those commands. */
    static String fillEvents(int from, int to, int perTransaction, CommandMix mix) {
        String insert = "INSERT INTO %s (event_name, %s) SELECT %s, %s FROM %s"
                .formatted(RowSql.outboxTable(), COLUMNS, RowSql.NAME, mix.values(), numbers(to, perTransaction));
        return RowSql.inTransactions(from, to, perTransaction, insert);
    }

    /** Returns the vacuum after a table's nth turn. Like autovacuum, it analyzes the table less often as that grows. */
    static String vacuum(String table, int turn) {
        // Truncating would wait for an exclusive lock.
        return "VACUUM (ANALYZE %s, INDEX_CLEANUP on, TRUNCATE false) %s".formatted(Integer.bitCount(turn) == 1, table);
    }

    private static String numbers(int to, int perTransaction) {
        return "generate_series(number, least(number + %d, %d)) n".formatted(perTransaction - 1, to - 1);
    }
}
