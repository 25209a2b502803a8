package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Part;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Follows rows with the mark of a received event to their handler. No part has {@code inbound} in its configuration. */
@RealParts
@Tag("long")
class ReceivedRowsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Instant SENT = Instant.parse("2020-01-01T09:00:00.123Z");

    private record Seen(String name, String source, String payload, Map<String, String> headers, Origin origin) {}

    private final Map<UUID, Seen> seen = new ConcurrentHashMap<>();
    private final Map<UUID, Instant> times = new ConcurrentHashMap<>();

    private final class Billing implements EventHandler {
        @Override
        public String subscription() {
            return "billing";
        }

        @Override
        public Set<String> events() {
            return Set.of("sales.*");
        }

        @Override
        public Result handle(EventContext event) {
            String payload = event.payload().orElseThrow().utf8();
            times.put(event.id(), event.committedAt());
            seen.put(event.id(), new Seen(event.name(), event.source(), payload, event.headers(), event.origin()));
            return Result.success();
        }
    }

    @Test
    void handlerSeesAReceivedEventLikeALocalOneButWithItsSendersTime(Stack stack) throws Exception {
        Handlers handlers = Handlers.builder().add(new Billing()).build();
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.with("topics.partitions", "1")
                                .subscription("billing", "sales.*")
                                .with("subscriptions.billing.from", "latest")
                                .route("sales.*"));
                Admin admin = stack.admin();
                Part executor = pipeline.newExecutor(handlers);
                FastPath fast = new FastPath(
                        pipeline.config(), "billing", handlers, new SimpleMeterRegistry(), Clock.systemUTC())) {
            UUID early = insert(stack, true);
            PGSimpleDataSource database = new PGSimpleDataSource();
            database.setUrl(stack.jdbcUrl());
            assertThat(fast.dispatch(database, List.of(early)))
                    .extracting(FastPath.Dispatched::outcome)
                    .containsExactly(FastPath.Outcome.HANDLED);

            executor.start();
            await().atMost(TIMEOUT).until(() -> executor.health().isReady());
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            UUID received = insert(stack, true);
            await().atMost(TIMEOUT).until(() -> seen.containsKey(received));

            assertThat(AdminCalls.await(admin.listTopics().names()))
                    .contains(stack.namespace() + ".subscription-stream")
                    .doesNotContain(stack.namespace() + ".events.sales");

            UUID local = insert(stack, false);
            await().atMost(TIMEOUT).until(() -> seen.containsKey(local));
            assertThat(seen.values()).hasSize(3).containsOnly(seen.get(local));
            assertThat(times).containsEntry(early, SENT).containsEntry(received, SENT);
        }
    }

    private static UUID insert(Stack stack, boolean isReceived) throws SQLException {
        UUID id = UUID.randomUUID();
        Received mark = new Received(id, "crm", "leads", 0, 7, "crm/db", "7", Optional.of(SENT), Optional.empty());
        stack.execute("""
                INSERT INTO tailrace.outbox (id, event_name, payload, tenant_id, correlation_id, headers)
                VALUES ('%s', 'sales.order-placed', '{"n": 1}', 'north', 'c-1', '{"channel": "web"%s}')""".formatted(id, isReceived ? ", \"%s\": \"%s\"".formatted(Received.HEADER, mark.text()) : ""));
        return id;
    }
}
