package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import java.util.List;

/**
 * Builds the SQL that creates each contender's command table and inserts commands with identical payloads. In every
 * statement, {@code n} is the command's number.
 */
final class CommandSql {

    private static final String NAME = "'send-reminder'";

    static final String COMMANDS =
            BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().internalCommand());

    /** The tables that are truncated before a trial. */
    static final List<String> TABLE_NAMES = List.of(
            COMMANDS,
            BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().outbox()),
            "scheduled_tasks",
            "job",
            "effect");

    /** The peers' tables, as their guides recommend them, and the effect table. */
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
            CREATE TABLE job (
                id       bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
                key      text,
                payload  json,
                run_at   timestamptz NOT NULL,
                attempts integer NOT NULL DEFAULT 0,
                done_at  timestamptz
            );
            CREATE INDEX ON job (run_at, id) WHERE done_at IS NULL;
            CREATE TABLE effect (
                seq          bigint GENERATED ALWAYS AS IDENTITY,
                number       bigint NOT NULL,
                key          text NOT NULL,
                began_micros bigint NOT NULL,
                written_at   timestamptz NOT NULL DEFAULT clock_timestamp()
            )""";

    private CommandSql() {}

    /** SQL expressions over {@code n} for a command's name, tenant and key, and for whether its first run fails. */
    record CommandMix(String name, String tenant, String key, String fails) {

        CommandMix(String key, String fails) {
            this(NAME, "NULL", key, fails);
        }

        /** Commands that are spread over this many keys and never fail. */
        static CommandMix ofKeys(int keys) {
            return new CommandMix("'order-' || n %% %d".formatted(keys).replace("%%", "%"), "false");
        }

        /** Commands that share one key and never fail. */
        static CommandMix hot() {
            return new CommandMix("'hot'", "false");
        }

        CommandMix failing(String condition) {
            return new CommandMix(name, tenant, key, condition);
        }

        CommandMix named(String text) {
            return new CommandMix("'" + text + "'", tenant, key, fails);
        }

        /** Only Tailrace stores the tenant. */
        CommandMix ofTenant(String text) {
            return new CommandMix(name, "'" + text + "'", key, fails);
        }
    }

    /** Returns an INSERT of one immediately due command for each {@code n} in {@code numbers}. */
    static String write(Contender contender, String numbers, CommandMix mix) {
        String payload =
                "replace(%s, '~\",\"customer', CASE WHEN %s THEN '~\",\"failsFirst\":true,\"customer' ELSE '~\",\"customer' END)"
                        .formatted("(" + RowSql.PAYLOAD + ")", mix.fails());
        String key = mix.key();
        return switch (contender) {
            case PEER_DB_SCHEDULER ->
                "INSERT INTO scheduled_tasks (task_name, task_instance, task_data, execution_time, picked, version) SELECT %s,"
                                .formatted(mix.name())
                        + " %s || '/' || n, convert_to(%s, 'UTF8'), clock_timestamp(), false, 1 FROM %s"
                                .formatted(key, payload, numbers);
            case PEER_SKIP_LOCKED ->
                "INSERT INTO job (key, payload, run_at) SELECT %s, (%s)::json, clock_timestamp() FROM %s"
                        .formatted(key, payload, numbers);
            case TAILRACE_COMMANDS, TAILRACE_COMMANDS_SHARED, TAILRACE_COMMANDS_LIMITED, TAILRACE_OTHER_LIMITED ->
                "INSERT INTO %s (command_name, tenant_id, ordering_key, payload) SELECT %s, %s, %s, (%s)::json FROM %s"
                        .formatted(COMMANDS, mix.name(), mix.tenant(), key, payload, numbers);
            default ->
                throw new IllegalArgumentException(contender.text() + " cannot be measured by the commands benchmark");
        };
    }

    /** Returns a server-side loop that inserts commands {@code from} to {@code to} - 1. */
    static String fill(Contender contender, int from, int to, int perTransaction, CommandMix mix) {
        String numbers = "generate_series(number, least(number + %d, %d)) n".formatted(perTransaction - 1, to - 1);
        return RowSql.inTransactions(from, to, perTransaction, write(contender, numbers, mix));
    }
}
