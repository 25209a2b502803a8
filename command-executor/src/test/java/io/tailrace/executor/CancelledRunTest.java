package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunOutcome;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a cancellation that arrives while a transactional or an external handler runs. */
@RealParts
class CancelledRunTest {

    private final Map<UUID, Result> results = new ConcurrentHashMap<>();
    private final List<UUID> runs = new CopyOnWriteArrayList<>();

    @Test
    void onlyASuccessOutlastsTheCancellation(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers(shop).build());
            UUID dead = shop.sendDue("rejects", "other");
            shop.awaitStatus(dead, "DEAD");

            for (String name : List.of("inside", "outside")) {
                assertThat(run(shop, name, Result.success(), "COMPLETED")).containsEntry("attempts", "0");
                assertThat(run(shop, name, Result.failure("full"), "CANCELLED"))
                        .containsEntry("attempts", "1")
                        .hasEntrySatisfying(
                                "last_error", error -> assertThat(error).contains("full"));
                assertThat(run(shop, name, Result.rejected("unknown"), "CANCELLED"))
                        .containsEntry("attempts", "1")
                        .containsEntry("claim_token", null)
                        .hasEntrySatisfying(
                                "last_error", error -> assertThat(error).contains("unknown"));
                assertThat(run(shop, name, Result.unavailable("mail", Duration.ofHours(1)), "CANCELLED"))
                        .containsEntry("attempts", "0");
                shop.awaitStatus(shop.sendDue("ship", name), "COMPLETED");
            }

            shop.awaitAllCommitted();
            assertThat(runs).containsExactlyInAnyOrderElementsOf(results.keySet());
            assertThat(shop.effectsOf("inside"))
                    .as("one success and the next row")
                    .hasSize(2);
            assertThat(ExecutorFixture.idsOf(shop.allReplies(), RecordKind.DEAD))
                    .containsExactly(dead.toString());
            assertThat(ExecutorFixture.idsOf(shop.allReplies(), RecordKind.FAILED))
                    .as("no retry is announced for a failed attempt")
                    .noneMatch(id -> Result.failure("full").equals(results.get(UUID.fromString(id))));
            shop.awaitCount("SELECT count(*) FROM tailrace.cancel_request", 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void interceptorSeesDeadOnlyWithoutACancellation(boolean isManaged, Stack stack) throws Exception {
        Map<String, RunOutcome.Status> seen = new ConcurrentHashMap<>();
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            Handlers.Builder handlers = handlers(shop).aroundRuns((run, next) -> {
                RunOutcome.Status status = next.proceed().status();
                if (status != RunOutcome.Status.SKIPPED) {
                    seen.put(run.name(), status);
                }
            });
            if (isManaged) {
                handlers.transactions(RunInterceptorTest::begin);
            }
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers.build());

            run(shop, "inside", Result.rejected("unknown"), "CANCELLED");
            run(shop, "outside", Result.rejected("unknown"), "CANCELLED");
            shop.awaitStatus(shop.sendDue("rejects", "other"), "DEAD");

            shop.awaitUntil(() -> seen.size() == 3);
            assertThat(seen)
                    .containsEntry("inside", RunOutcome.Status.FAILED)
                    .containsEntry("outside", RunOutcome.Status.FAILED)
                    .containsEntry("rejects", RunOutcome.Status.DEAD);
        }
    }

    private Handlers.Builder handlers(ExecutorFixture shop) {
        return Handlers.builder()
                .add(EffectHandlers.handler("inside", command -> cancelMeanwhile(shop, command.id())))
                .add(EffectHandlers.handler("rejects", _ -> Result.rejected("no")))
                .add(EffectHandlers.succeeding("ship"))
                .add(new ExternalHandler() {
                    @Override
                    public Set<String> names() {
                        return Set.of("outside");
                    }

                    @Override
                    public Result call(ExternalContext command) throws SQLException {
                        return cancelMeanwhile(shop, command.id());
                    }
                });
    }

    private Map<String, @Nullable String> run(ExecutorFixture shop, String name, Result result, String status)
            throws SQLException {
        UUID id = shop.insert(name, name);
        results.put(id, result);
        shop.sendDue(id, name, name, 0);
        return shop.awaitStatus(id, status);
    }

    /** Cancels the running command from another session. */
    private Result cancelMeanwhile(ExecutorFixture shop, UUID id) throws SQLException {
        runs.add(id);
        shop.stack.execute("SELECT tailrace.request_cancel('" + id + "')");
        return Objects.requireNonNull(results.get(id));
    }
}
