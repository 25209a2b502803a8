package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.Wait;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The workloads of the growth benchmark in which rows compete with other work of the same process. */
final class BusyCases {

    private static final String RATE = "commands a second";

    private static final Duration ONE_KEY_TIME = Duration.ofSeconds(20);

    private BusyCases() {}

    /** One tenant's commands, each with its own key, fall due at one time. Another tenant inserts rows meanwhile. */
    static void dueBurst(GrowthTrial trial, int commands) throws Exception {
        try (Installation service = new Installation(trial, new Shape(trial, 0).subscriptions(1))) {
            service.start();
            long start = ResourceUsage.nowMicros();
            service.runTraffic("warm-", commands / 20);
            // The router must have stored the burst before it is due. The warm-up tells how fast the machine is.
            long due = ResourceUsage.nowMicros() + 5_000_000 + 5 * (ResourceUsage.nowMicros() - start) / 2;
            trial.sql.execute("SET synchronous_commit = off", RowSql.inTransactions(0, commands, 1_000, """
                    INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id, run_at, payload)
                    SELECT 'job-0', 'due-' || n, 'large', to_timestamp(%s / 1e6), (%s)::json
                    FROM generate_series(number, least(number + 1000, %s) - 1) n""".formatted(
                            due, RowSql.PAYLOAD, commands)));
            long ran = service.pipeline.delivered();
            Wait.millis((due - ResourceUsage.nowMicros()) / 1000 - 200);
            trial.put("commands that were stored late", commands - service.pipeline.meter(GrowthItem.SCHEDULED));
            Probes.insertFrom(trial, due);
            reportBurst(trial, service, due, ran + commands, "due-");
        }
    }

    /** Each key has a dead letter with so many commands behind it. All letters are replayed, and another tenant inserts rows. */
    static void replay(GrowthTrial trial, int keys, int rowsBehind) throws Exception {
        int commands = keys * (1 + rowsBehind);
        try (Installation service = new Installation(trial, new Shape(trial, 0).subscriptions(1))) {
            service.start();
            service.runTraffic("warm-", 5_000 / trial.process.divisor());
            trial.measure("stop the keys", () -> {
                service.insert(
                        Installation.COMMANDS, "'job-0'", "'" + Installation.BAD_KEY + "' || n % " + keys, commands);
                trial.await(service.pipeline, "tailrace.router.waiting.rows", commands);
            });
            service.mendHandlers();
            long ran = service.pipeline.delivered();
            long start = ResourceUsage.nowMicros();
            CompletableFuture<?> replay = CompletableFuture.runAsync(() -> trial.replayAll(Topics.COMMANDS));
            Probes.insertFrom(trial, start);
            replay.join();
            reportBurst(trial, service, start, ran + commands, Installation.BAD_KEY);
        }
    }

    private static void reportBurst(
            GrowthTrial trial, Installation service, long startMicros, long rows, String keyPrefix)
            throws SQLException {
        boolean hasEnded = service.awaitPatiently(() -> service.pipeline.delivered() >= rows + Probes.ROWS);
        Probes.report(trial);
        long micros = trial.sql.number("SELECT max(began_micros) FROM effect") - startMicros;
        trial.put("the whole burst", hasEnded ? micros / 1e3 : Double.POSITIVE_INFINITY);
        long effects = trial.sql.number("SELECT count(*) FROM effect WHERE key LIKE '" + keyPrefix + "%'");
        trial.put("the burst's rate", RATE, effects * 1e6 / micros);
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
