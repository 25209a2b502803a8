package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/** The workloads of the growth benchmark that make a step slow. It must then neither stop nor skip work. */
final class SlowCases {

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** One command for each tenant, with the given {@code run_at}. */
    private static final String COMMANDS_OF_TENANTS = """
            INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at, payload)
            SELECT 'send-reminder', n, %s, (%s)::json FROM generate_series(0, %s - 1) n""";

    private SlowCases() {}

    /** 100 commands a second under a limit per tenant leave about 200 dead shares a second. They are added in advance. */
    static void oldSnapshot(GrowthTrial trial, int minutes) throws Exception {
        int commands = 2_000 / trial.process.divisor();
        try (TailracePipeline pipeline = limited(trial, Map.of("max-running", "1", "per", "tenant"));
                Connection report = trial.sql.connect()) {
            SqlRunner.execute(report, "BEGIN ISOLATION LEVEL REPEATABLE READ; DO 'BEGIN PERFORM 1; END'");
            trial.sql.execute("""
                    INSERT INTO tailrace.limit_share
                    SELECT 'commands', 'measured/running/' || n %% 2000, md5(n::text)::uuid, 1, 0, 0, 0, 0, now(), false
                    FROM generate_series(1, %s) n;
                    DELETE FROM tailrace.limit_share""".formatted(minutes * 60 * 200));
            pipeline.start();
            // After half a minute the shares get a new key, as they would have all along.
            awaitTrue(trial, "EXISTS (SELECT FROM tailrace.limit_executor WHERE share_key <> subscription)");
            trial.measure("run " + commands + " at 100/s", () -> {
                trial.sql.execute(COMMANDS_OF_TENANTS.formatted(
                        "now() + interval '2 s' + n * interval '10 ms'", RowSql.PAYLOAD, commands));
                trial.await(pipeline, GrowthItem.PROCESSED, commands);
            });
            trial.put("lateness p50", trial.sql.number("""
                    SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY began_micros - extract(epoch FROM run_at) * 1e6)::bigint
                    FROM effect JOIN tailrace.internal_command ON tenant_id = number::text""") / 1e3);
        }
    }

    static void limitedTenants(GrowthTrial trial, int tenants) throws Exception {
        try (TailracePipeline pipeline = limited(trial, Map.of("rate", "50/s"))) {
            trial.sql.execute(COMMANDS_OF_TENANTS.formatted("now()", RowSql.PAYLOAD, tenants));
            trial.measure("start and park", () -> {
                pipeline.start();
                awaitTrue(
                        trial,
                        "NOT EXISTS (SELECT FROM tailrace.internal_command WHERE status = 'PENDING' AND turn = 0)");
            });
            int ran = (int) pipeline.meter(GrowthItem.PROCESSED);
            trial.put("commands run meanwhile", (double) ran);
            int more = 500 / trial.process.divisor();
            trial.measure(
                    "run " + more + " at 50/s",
                    () -> trial.await(pipeline, GrowthItem.PROCESSED, Math.min(tenants, ran + more)));
        }
    }

    /** A schedule that is served late skips its occurrence, and the run then fails. */
    static void schedules(GrowthTrial trial, int schedules) throws Exception {
        try (TailracePipeline pipeline = trial.pipeline(Map.of()).withExecutor()) {
            trial.sql.execute("""
                    SELECT tailrace.declare_schedule('customer-' || n, 'send-reminder', cron => '0 0 1 1 *', missed => 'skip',
                        payload => (%s)::json) FROM generate_series(0, %s - 1) n""".formatted(RowSql.PAYLOAD, schedules));
            pipeline.start();
            String noneIsDue =
                    "NOT EXISTS (SELECT FROM tailrace.recurring_command WHERE next_at IS NULL OR next_at <= now())";
            awaitTrue(trial, noneIsDue);
            trial.measure("insert the commands", () -> {
                trial.sql.execute("UPDATE tailrace.recurring_command SET next_at = date_trunc('second', now())");
                awaitTrue(trial, noneIsDue);
            });
            long inserted = trial.sql.number("SELECT count(*) FROM tailrace.internal_command");
            if (inserted < schedules) {
                throw new IllegalStateException(
                        "only %d of %d schedules got their command".formatted(inserted, schedules));
            }
        }
    }

    /** One transaction inserts all events. Their text is random, because the quota counts compressed bytes. */
    static void quota(GrowthTrial trial, int events) throws Exception {
        String payload = """
                '"' || (SELECT string_agg(translate(encode(sha256((n || '/' || part)::bytea), 'base64'), '=', ''), '')
                    FROM generate_series(1, 465) part) || '"'""";
        trial.sql.execute(GrowthItem.insert(GrowthItem.EVENTS, "n", payload, events));
        setProducerByteRate(trial, 1024.0 * 1024);
        try (TailracePipeline pipeline = trial.pipeline(Map.of())) {
            trial.measureStart("start and route at 1 MiB/s", pipeline, GrowthItem.ROUTED, events);
            setProducerByteRate(trial, null);
        }
    }

    private static TailracePipeline limited(GrowthTrial trial, Map<String, String> keys) {
        return trial.pipeline(Map.of()).withLimit(keys).withExecutor();
    }

    /** Sets or removes the quota of each client. */
    private static void setProducerByteRate(GrowthTrial trial, @Nullable Double rate) throws Exception {
        var eachClient = new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
        var change = new ClientQuotaAlteration(
                eachClient, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", rate)));
        try (Admin admin = Admin.create(Map.of(
                AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
                trial.process.servers().bootstrapServers()))) {
            admin.alterClientQuotas(List.of(change)).all().get();
        }
    }

    private static void awaitTrue(GrowthTrial trial, String condition) throws SQLException {
        if (!Wait.until(TIMEOUT, 250, () -> trial.sql.number("SELECT (" + condition + ")::int") == 1)) {
            throw new IllegalStateException("timed out waiting until " + condition);
        }
    }
}
