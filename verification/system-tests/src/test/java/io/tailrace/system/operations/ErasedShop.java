package io.tailrace.system.operations;

import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.erase.Eraser;
import io.tailrace.operations.erase.ErasureReport;
import io.tailrace.operations.erase.ErasureTarget;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.schema.PartRoles;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A running installation from which tests erase, with the operator's documented rights. Every dead letter stops its key,
 * and a retry takes an hour.
 */
final class ErasedShop implements AutoCloseable {

    static final String SUCCEEDS = "";
    static final String RETRIES = ", \"fail\": 1";
    static final String DIES = ", \"rejectUnless\": \"never\"";

    private static final String BILLING = "subscriptions." + BillingHandler.BILLING;

    final VerifiedPipeline pipeline;
    final SqlRunner sql;
    final String operator;

    ErasedShop(Stack stack) throws SQLException {
        this.pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BillingHandler.BILLING, "sales.*")
                        .retry("executor", "1h", "1h")
                        .retry(BILLING, "1h", "1h")
                        .with("executor.on-dead-letter", "halt-key")
                        .with(BILLING + ".on-dead-letter", "halt-key")
                        .with("router.routes.on-dead-letter", "halt-key"));
        this.sql = new SqlRunner(stack.jdbcUrl());
        this.operator = stack.namespace() + "_operator";
        sql.execute(
                "CREATE ROLE " + operator + " LOGIN",
                new PartRoles("postgres", "postgres", "postgres", operator)
                        .grantScript(pipeline.parts.config().source().tables()));
        pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        pipeline.startExecutor();
    }

    String erase(String arguments, int exitCode) {
        return withoutProgress(
                pipeline.parts.run(settings -> settings.with("source.user", operator), "erase " + arguments, exitCode));
    }

    /** Only a slow run has these lines. */
    static String withoutProgress(String output) {
        return output.replaceAll("(?m)^Still .*\\R", "");
    }

    /** Erases as if only a few rows fitted the heap, and returns the outcome with the counts. */
    String eraseInSlices(String tenant, boolean dryRun) {
        ErasureTarget target = new ErasureTarget(Optional.of(tenant), Optional.empty());
        Replay.OperatorRequest by = new Replay.OperatorRequest(UUID.randomUUID().toString(), "test", dryRun);
        Eraser.Request request = new Eraser.Request(target, Set.of(), false, VerifiedPipeline.TIMEOUT, by);
        ErasureReport report = new Eraser(pipeline.parts.config(), request, Clock.systemUTC(), _ -> {}, 7).run();
        return report.outcome().text() + " " + report.counts().text();
    }

    UUID command(@Nullable String tenant, @Nullable String key, int n, String job) throws SQLException {
        return insert("internal_command", "command_name", EffectHandler.NAME, UUID.randomUUID(), tenant, key, n, job);
    }

    UUID event(@Nullable String tenant, @Nullable String key, int n, String job) throws SQLException {
        return event(VerifiedPipeline.SOLD, UUID.randomUUID(), tenant, key, n, job);
    }

    UUID event(String name, UUID id, @Nullable String tenant, @Nullable String key, int n, String job)
            throws SQLException {
        return insert("outbox", "event_name", name, id, tenant, key, n, job);
    }

    /** Inserts a command and an event, and returns their ids. */
    List<UUID> both(@Nullable String tenant, @Nullable String key, int n, String job) throws SQLException {
        return List.of(command(tenant, key, n, job), event(tenant, key, n, job));
    }

    private UUID insert(
            String table,
            String nameColumn,
            String name,
            UUID id,
            @Nullable String tenant,
            @Nullable String key,
            int n,
            String job)
            throws SQLException {
        sql.execute(
                "INSERT INTO tailrace.%s (id, %s, tenant_id, ordering_key, payload) VALUES ('%s', '%s', %s, %s, '{\"n\": %s%s}')"
                        .formatted(table, nameColumn, id, name, literal(tenant), literal(key), n, job));
        return id;
    }

    private static String literal(@Nullable String text) {
        return text == null ? "NULL" : "'" + text + "'";
    }

    /** Waits until the command or inbox row of each id meets the condition. */
    void awaitRows(List<UUID> ids, String condition) {
        String query = """
                SELECT id FROM tailrace.internal_command WHERE %1$s UNION ALL SELECT event_id FROM tailrace.delivery WHERE %1$s""".formatted(condition);
        await(condition)
                .atMost(VerifiedPipeline.TIMEOUT)
                .until(() -> sql.texts(query)
                        .containsAll(ids.stream().map(UUID::toString).toList()));
    }

    void awaitLetters(String tenant, int count) {
        awaitCostly().alias("dead letters").atMost(VerifiedPipeline.TIMEOUT).until(() -> letters(tenant) == count);
    }

    long letters(String tenant) {
        return pipeline.parts.config().channels().stream()
                .flatMap(channel ->
                        pipeline.parts.deadLetters().listWithoutPayloads(channel, DeadLetterFilter.ALL).stream())
                .filter(letter ->
                        letter.headers().text(HeaderName.CE_TENANTID).orElse("").equals(tenant))
                .count();
    }

    /** The numbers that have taken effect on a key, first for commands and then for events. */
    List<String> effects(String key) throws SQLException {
        return sql.texts("SELECT n FROM app.effect WHERE key = '%s' ORDER BY channel DESC, seq".formatted(key));
    }

    void awaitEffects(String key, String... numbers) {
        await().atMost(VerifiedPipeline.TIMEOUT)
                .untilAsserted(() -> assertThat(effects(key)).as(key).containsExactly(numbers));
    }

    /** The commands and events of a tenant. */
    List<String> rows(String tenant) throws SQLException {
        return sql.texts("""
                SELECT t::text FROM tailrace.internal_command t WHERE tenant_id = '%1$s'
                UNION ALL SELECT t::text FROM tailrace.outbox t WHERE tenant_id = '%1$s' ORDER BY 1""".formatted(tenant));
    }

    /** Checks that nothing of the tenant is left, and that {@code verify} finds no fault. */
    void assertErased(String tenant) throws SQLException {
        assertThat(rows(tenant)).isEmpty();
        assertThat(letters(tenant)).isZero();
        VerifyReport report = pipeline.report();
        assertThat(report.findings()).isEmpty();
    }

    @Override
    public void close() throws SQLException {
        pipeline.close();
        sql.execute("DROP OWNED BY " + operator, "DROP ROLE " + operator);
    }
}
