package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** The workloads of the growth benchmark in which rows compete with other work of the same process. */
final class BusyCases {

    private static final String RATE = "commands a second";

    /** The router must have stored a burst before it is due. */
    private static final int STORING_MICROS_PER_COMMAND = 100;

    /** Single rows would slip between the router's steps, so each kind has 50 a second for ten seconds. */
    private static final int PROBE_ROUNDS = 50;

    private static final int PROBES_PER_ROUND = 10;
    private static final long ROUND_MILLIS = 200;

    private static final Duration ONE_KEY_TIME = Duration.ofSeconds(20);

    /** A kind of row that is inserted during a burst. The key is an SQL literal, or NULL. */
    private record Probe(String line, String into, String name, String key) {

        void insert(Connection connection) throws SQLException {
            SqlRunner.execute(connection, """
                    WITH probe AS (INSERT INTO probe (key, line) SELECT %s, '%s' FROM generate_series(1, %s) RETURNING *)
                    INSERT INTO tailrace.%s, ordering_key, tenant_id, payload)
                    SELECT '%s', key || n, 'small', (%s)::json FROM probe""".formatted(key, line, PROBES_PER_ROUND, into, name, RowSql.PAYLOAD));
        }
    }

    private BusyCases() {}

    /** One tenant's commands, each with its own key, fall due at one time. Another tenant inserts rows meanwhile. */
    static void dueBurst(GrowthTrial trial, int commands) throws Exception {
        List<Probe> probes = List.of(
                new Probe("wait of an event", Installation.EVENTS, "sales.happened-0", "'event-'"),
                new Probe("wait of a command without a key", Installation.COMMANDS, "job-0", "NULL"),
                new Probe("wait of a command with a key", Installation.COMMANDS, "job-0", "'command-'"));
        trial.sql.execute("""
                CREATE TABLE probe (n int GENERATED ALWAYS AS IDENTITY (START 1000000000), key text, line text,
                    micros bigint DEFAULT extract(epoch FROM clock_timestamp()) * 1e6)""");
        try (Installation service = new Installation(trial, new Shape(trial, 0).subscriptions(1))) {
            service.start();
            service.runTraffic("warm-", commands / 20);
            long due = ResourceUsage.nowMicros() + 5_000_000 + (long) commands * STORING_MICROS_PER_COMMAND;
            trial.sql.execute("SET synchronous_commit = off", RowSql.inTransactions(0, commands, 1_000, """
                    INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id, run_at, payload)
                    SELECT 'job-0', 'due-' || n, 'large', to_timestamp(%s / 1e6), (%s)::json
                    FROM generate_series(number, least(number + 1000, %s) - 1) n""".formatted(
                            due, RowSql.PAYLOAD, commands)));
            long ran = service.pipeline.delivered();
            Wait.millis((due - ResourceUsage.nowMicros()) / 1000 - 200);
            trial.put("commands that were stored late", commands - service.pipeline.meter(GrowthItem.SCHEDULED));
            try (Connection connection = trial.sql.connect()) {
                for (int round = 1; round <= PROBE_ROUNDS; round++) {
                    Wait.millis((due - ResourceUsage.nowMicros()) / 1000 + ROUND_MILLIS * round);
                    for (Probe probe : probes) {
                        probe.insert(connection);
                    }
                }
            }
            long expected = ran + commands + (long) PROBE_ROUNDS * PROBES_PER_ROUND * probes.size();
            boolean hasEnded = service.awaitPatiently(() -> service.pipeline.delivered() >= expected);
            for (Probe probe : probes) {
                trial.put(
                        probe.line,
                        Double.parseDouble(
                                trial.sql.texts("""
                        SELECT max(coalesce((began_micros - micros) / 1e3::float8, 'Infinity'))
                        FROM probe LEFT JOIN effect ON number = n WHERE line = '%s'""".formatted(probe.line)).getFirst()));
            }
            long last = trial.sql.number("SELECT max(began_micros) FROM effect");
            trial.put("the whole burst", hasEnded ? (last - due) / 1e3 : Double.POSITIVE_INFINITY);
            long effects = trial.sql.number("SELECT count(*) FROM effect WHERE key LIKE 'due-%'");
            trial.put("the burst's rate", RATE, effects * 1e6 / (last - due));
        }
    }

    /** The rate leaves out the first fifth of the commands that run in the time. */
    static void oneKey(GrowthTrial trial, int subscriptions) throws Exception {
        int commands = 30_000 / trial.process.divisor();
        try (Installation service = new Installation(trial, new Shape(trial, 0).subscriptions(subscriptions))) {
            service.start();
            service.runTraffic("warm-", 10_000 / trial.process.divisor() / (1 + subscriptions));
            long ran = service.pipeline.delivered();
            service.insert(Installation.COMMANDS, "'job-0'", "'import'", commands);
            var _ = Wait.until(ONE_KEY_TIME, 50, () -> service.pipeline.delivered() >= ran + commands);
            trial.put("one key's backlog", RATE, (double) trial.sql.number("""
                    WITH run AS (SELECT number, began_micros FROM effect WHERE key = 'import')
                    SELECT (count(*) * 1e6 / (max(began_micros) - min(began_micros)))::bigint
                    FROM run WHERE number > (SELECT count(*) / 5 FROM run)"""));
        }
    }
}
