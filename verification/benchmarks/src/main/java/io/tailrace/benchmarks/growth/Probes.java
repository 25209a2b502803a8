package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A small tenant's rows, which are inserted while a burst runs, and show how long others wait behind it. */
final class Probes {

    /** Single rows would slip between the router's steps, so each kind has 50 a second for ten seconds. */
    private static final int ROUNDS = 50;

    private static final int ROWS_PER_ROUND = 10;
    private static final long ROUND_MILLIS = 200;

    private static final List<Kind> KINDS = List.of(
            new Kind("wait of an event", Installation.EVENTS, "sales.happened-0", "'event-'"),
            new Kind("wait of a command without a key", Installation.COMMANDS, "job-0", "NULL"),
            new Kind("wait of a command with a key", Installation.COMMANDS, "job-0", "'command-'"));

    /** The rows that {@link #insertFrom} inserts. */
    static final int ROWS = ROUNDS * ROWS_PER_ROUND * KINDS.size();

    /** @param key an SQL literal, or NULL */
    private record Kind(String line, String into, String name, String key) {
        void insert(Connection connection) throws SQLException {
            SqlRunner.execute(connection, """
                    WITH probe AS (INSERT INTO probe (key, line) SELECT %s, '%s' FROM generate_series(1, %s) RETURNING *)
                    INSERT INTO tailrace.%s, ordering_key, tenant_id, payload)
                    SELECT '%s', key || n, 'small', (%s)::json FROM probe""".formatted(key, line, ROWS_PER_ROUND, into, name, RowSql.PAYLOAD));
        }
    }

    private Probes() {}

    /** Inserts the rows, from this epoch microsecond on. Call it once in a trial. */
    static void insertFrom(GrowthTrial trial, long micros) throws SQLException {
        try (Connection connection = trial.sql.connect()) {
            SqlRunner.execute(connection, """
                    CREATE TABLE probe (n int GENERATED ALWAYS AS IDENTITY (START 1000000000), key text, line text,
                        micros bigint DEFAULT extract(epoch FROM clock_timestamp()) * 1e6)""");
            for (int round = 1; round <= ROUNDS; round++) {
                Wait.millis((micros - ResourceUsage.nowMicros()) / 1000 + ROUND_MILLIS * round);
                for (Kind kind : KINDS) {
                    kind.insert(connection);
                }
            }
        }
    }

    /** Adds the longest wait of each kind, from the insert to the handler. It is infinite if a row has not run. */
    static void report(GrowthTrial trial) throws SQLException {
        for (Kind kind : KINDS) {
            String wait = """
                    SELECT max(coalesce((began_micros - micros) / 1e3::float8, 'Infinity'))
                    FROM probe LEFT JOIN effect ON number = n WHERE line = '%s'""".formatted(kind.line);
            trial.put(kind.line, Double.parseDouble(trial.sql.texts(wait).getFirst()));
        }
    }
}
