package io.tailrace.system.operations;

import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.subscription.SubscriptionRerun;
import io.tailrace.schema.PartRoles;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a subscription with a webhook, and the verbs that meet its requests. Each test has a key of its own. */
@RealParts
@Tag("long")
class SubscriptionWebhookTest {

    private static final String CRM = "crm";

    /** @param n the digits of the payload */
    private record Request(String n, Headers headers) {}

    private static final List<Request> REQUESTS = new CopyOnWriteArrayList<>();

    /** The statuses of the next requests. Any further one gets 204. */
    private static final Queue<CompletableFuture<Integer>> ANSWERS = new ConcurrentLinkedQueue<>();

    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    private static HttpServer receiver;
    private static VerifiedPipeline pipeline;

    private final String key = UUID.randomUUID().toString();
    private final CompletableFuture<Integer> held = new CompletableFuture<>();

    @BeforeAll
    static void start(Stack stack) throws Exception {
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", SubscriptionWebhookTest::receive);
        receiver.setExecutor(THREADS);
        receiver.start();
        pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(CRM, "sales.*")
                        .with("subscriptions.crm.on-dead-letter", "halt-key")
                        .with(
                                "subscriptions.crm.webhook.url",
                                "http://127.0.0.1:" + receiver.getAddress().getPort())
                        .with("subscriptions.crm.webhook.allow-private", "true")
                        .with("subscriptions.crm.webhook.timeout", "10m")
                        .with("subscriptions.crm.webhook.retry-after", "100ms")
                        .with("executor.external-lease", "17m")
                        .with("executor.stop-timeout", "1s"));
        pipeline.parts.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    private static void receive(HttpExchange exchange) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            CompletableFuture<Integer> answer = ANSWERS.poll();
            REQUESTS.add(new Request(body.replaceAll("\\D", ""), exchange.getRequestHeaders()));
            exchange.sendResponseHeaders(answer == null ? 204 : answer.join(), -1);
        }
    }

    @AfterEach
    void reset() {
        held.complete(204);
        ANSWERS.clear();
        REQUESTS.clear();
    }

    @AfterAll
    static void stop() {
        pipeline.close();
        receiver.stop(0);
        THREADS.shutdownNow();
    }

    @Test
    void keepsOrderThroughAFailureAndAnOutage() throws SQLException {
        answer(500, 503);
        List<UUID> ids = pipeline.app.insertEvents(SOLD, key, 1, 3);

        expectFinished("1", "1", "1", "2", "3");
        assertThat(header("tailrace-attempt")).containsExactly("1", "2", "2", "1", "1");
        assertThat(header("ce-id")).startsWith(ids.get(0).toString());
        assertThat(header("ce-type")).containsOnly(SOLD);
        assertThat(header("ce-source")).containsOnly(pipeline.parts.config().ceSource());
        assertThat(header("ce-partitionkey")).containsOnly(key);
        assertThat(header("tailrace-subscription")).containsOnly(CRM);
        assertThat(pipeline.report().findings()).isEmpty();
    }

    @Test
    void rejectionStopsTheKeyUntilItsReplay() throws SQLException {
        answer(422);
        UUID dead = pipeline.app.insertEvents(SOLD, key, 1, 2).get(0);
        awaitRows("status = 'PENDING' AND turn > 0", 1);
        pipeline.app.insertEvent(SOLD, "another", 7);
        await().atMost(TIMEOUT).until(() -> REQUESTS.size() == 2);

        replay(dead, "HTTP 422");

        expectFinished("1", "7", "1", "2");
    }

    @Test
    void deadLetterOfAnExpiredLeaseReplaysWithItsPayload() throws SQLException {
        UUID id = hold(1);
        update("claim_token = gen_random_uuid(), claimed_until = now(), attempts = 2");
        held.complete(204);

        replay(id, "ClaimExpired");

        expectFinished("1", "1");
    }

    @Test
    void verbsLeaveARunningRequestAlone() throws SQLException {
        UUID id = hold(1);
        awaitRows("claimed_until > now() + '10 min'", 1);

        assertThat(pipeline.parts.run("trace " + id)).contains("leased to an external handler");
        assertThat(pipeline.report().findings()).isEmpty();
        new Reconciliation(pipeline.parts.config(), Clock.systemUTC()).run(Optional.empty(), false);
        held.complete(204);

        pipeline.app.insertEvent(SOLD, key, 2);
        expectFinished("1", "2");
        assertThat(count("attempts > 0")).isZero();
    }

    @Test
    void aLongRequestIsNoBacklogAndTheOperatorCanEndItsLease() throws SQLException {
        answer(503);
        ANSWERS.add(held);
        UUID id = pipeline.app.insertEvents(SOLD, key, 1, 1).get(0);
        await().atMost(TIMEOUT).until(() -> REQUESTS.size() == 2);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(5))
                .untilAsserted(() -> assertThat(pipeline.parts.run("status"))
                        .containsPattern("Subscription crm .*No backlog. 1 row is still running"));
        assertThat(pipeline.parts.run("trace " + id)).contains("none stuck", "after 1 failed run that used no attempt");

        String operator = pipeline.stack.database() + "_operator";
        String other = pipeline.stack.database() + "_part";
        pipeline.stack.execute("CREATE ROLE %s LOGIN; CREATE ROLE %s".formatted(operator, other));
        pipeline.stack.execute(new PartRoles(other, other, other, operator).grantScript(TableNames.DEFAULT));
        UnaryOperator<PipelineSettings> asOperator = settings -> settings.with("source.user", operator);
        assertThat(pipeline.parts.run(asOperator, "end-lease --dry-run " + id, 0))
                .contains("would-be-ok", key);
        assertThat(count("claimed_until > now()")).isEqualTo(1);
        assertThat(pipeline.parts.run(asOperator, "end-lease " + id, 0)).contains(CRM, key);
        assertThat(pipeline.parts.run(asOperator, "end-lease " + UUID.randomUUID(), 1))
                .contains("not-leased");

        // The holder is alive here, and its late success must not count.
        held.complete(204);
        expectFinished("1", "1", "1");
        assertThat(count("attempts = 1 AND starts_with(last_error, 'ClaimExpired')"))
                .isEqualTo(1);
        assertThat(pipeline.parts.run(asOperator, "trace " + id, 0)).contains("Run 2 failed");
    }

    @Test
    void rerunWaitsForARequestThatWouldOvertakeIt() throws SQLException {
        Instant since =
                Instant.ofEpochMilli(pipeline.app.queryLong("SELECT floor(extract(epoch FROM now()) * 1000)::bigint"));
        pipeline.app.insertEvent(SOLD, key, 1);
        expectFinished("1");
        hold(2);

        CompletableFuture<?> rerun = CompletableFuture.supplyAsync(
                () -> new SubscriptionRerun(pipeline.parts.config(), CRM)
                        .run(new TimeWindow(since, since.plusSeconds(3_600)), 1, false),
                THREADS);
        await().atMost(TIMEOUT)
                .until(() -> rerun.isDone()
                        || pipeline.app.queryLong("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
                                        + " AND datname = current_database()")
                                > 0);
        held.complete(204);

        assertThat(rerun.join()).isEqualTo(Map.of(SubscriptionRerun.Outcome.RERUN, 2L));
        expectFinished("1", "2", "1", "2");
    }

    @Test
    void plannedStopKeepsTheKeyUntilTheRequestsDeadlineAndUsesNoAttempt() throws SQLException {
        hold(1);
        pipeline.parts.stop(PipelineStage.EXECUTOR);
        long keptRows = count("claim_token IS NULL AND claimed_until BETWEEN now() + '5 min' AND now() + '12 min'");
        pipeline.parts.start(PipelineStage.EXECUTOR);
        assertThat(keptRows).isEqualTo(1);
        assertThat(REQUESTS).hasSize(1);

        update("claimed_until = now()");

        expectFinished("1", "1");
        assertThat(header("tailrace-attempt")).containsOnly("1");
    }

    private static void answer(Integer... statuses) {
        List.of(statuses).forEach(status -> ANSWERS.add(CompletableFuture.completedFuture(status)));
    }

    /** Publishes an event, and returns while its request waits for {@link #held}. */
    private UUID hold(int n) throws SQLException {
        int before = REQUESTS.size();
        ANSWERS.add(held);
        UUID id = pipeline.app.insertEvent(SOLD, key, n);
        await().atMost(TIMEOUT).until(() -> REQUESTS.size() > before);
        return id;
    }

    private void replay(UUID id, String error) throws SQLException {
        awaitRows("halts AND last_error LIKE '%" + error + "%'", 1);
        DeadLetterFilter letter = DeadLetterFilter.ofRows(Set.of(id.toString()));
        await().atMost(TIMEOUT)
                .until(() -> !pipeline.parts
                        .deadLetters()
                        .replay(CRM, letter, new Replay.OperatorRequest("replay-" + id, "test", false))
                        .rows()
                        .isEmpty());
    }

    private void expectFinished(String... payloads) {
        await().atMost(TIMEOUT).until(() -> REQUESTS.size() >= payloads.length);
        awaitRows("status <> 'COMPLETED' OR claim_token IS NOT NULL OR claimed_until IS NOT NULL", 0);
        assertThat(REQUESTS).extracting(Request::n).containsExactly(payloads);
    }

    private static List<String> header(String name) {
        return REQUESTS.stream().map(each -> each.headers().getFirst(name)).toList();
    }

    private void awaitRows(String condition, long expected) {
        await(condition).atMost(TIMEOUT).until(() -> count(condition) == expected);
    }

    private long count(String condition) throws SQLException {
        return pipeline.app.queryLong(
                "SELECT count(*) FROM tailrace.delivery WHERE ordering_key = '%s' AND (%s)".formatted(key, condition));
    }

    private void update(String columns) throws SQLException {
        pipeline.stack.execute("UPDATE tailrace.delivery SET %s WHERE ordering_key = '%s'".formatted(columns, key));
    }
}
