package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the time in which a command has committed without a flush, and its worker runs a command of another key. */
@RealParts
class SharedFlushTest {

    private static final int KEYS = 100;

    private static final ExecutorConfig ONE_PATIENT_WORKER = new ExecutorConfig(
            1,
            ExecutorTestConfigs.FAST_RETRY,
            Map.of(),
            Duration.ofMinutes(4),
            ExecutorConfig.MissingHandler.DEAD,
            Duration.ofSeconds(5));

    private static final String RECORD_UNFLUSHED = """
            CREATE TABLE unflushed (id uuid);
            CREATE FUNCTION record_unflushed() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN
                    INSERT INTO public.unflushed SELECT NEW.id WHERE current_setting('synchronous_commit') = 'off';
                    RETURN NULL;
                END $$;
            CREATE CONSTRAINT TRIGGER record_unflushed AFTER UPDATE ON tailrace.internal_command INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION record_unflushed()""";

    private final CountDownLatch queued = new CountDownLatch(1);
    private final CountDownLatch resume = new CountDownLatch(1);

    /** The first command that a later handler finds committed without a flush. That handler waits. */
    private final CompletableFuture<UUID> unflushed = new CompletableFuture<>();

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final List<UUID> ids = new ArrayList<>();

    @BeforeEach
    void delayWalWriter(Stack stack) throws SQLException {
        stack.execute("ALTER SYSTEM SET wal_writer_delay = '10s'", "SELECT pg_reload_conf()");
    }

    @AfterEach
    void resetWalWriter(Stack stack) throws SQLException {
        stack.execute("ALTER SYSTEM RESET wal_writer_delay", "SELECT pg_reload_conf()");
    }

    @Test
    void hangingHandlerDoesNotDelayEarlierKeyWhoseReplyIsDurable(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ONE_PATIENT_WORKER)) {
            drain(shop, Handlers.builder(), id -> {});
            UUID earlier = unflushed.get(2, TimeUnit.MINUTES);

            assertThat(shop.repliesTo(earlier, 1).get(0)).containsEntry("tailrace-kind", RecordKind.DONE.text());
            stack.postgres().stopImmediate();
            stack.postgres().start();

            assertThat(shop.effects(earlier)).isEqualTo(1);
            resume.countDown();
            assertAllRanOnce(shop);
        }
    }

    @Test
    void commandThatCrashUndoesRunsAgainBeforeNextOfItsKey(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ONE_PATIENT_WORKER);
                Connection other = stack.connect()) {
            other.setAutoCommit(false);
            // The lock keeps any other connection of the executor from flushing the commit.
            drain(
                    shop,
                    Handlers.builder(),
                    id -> Sql.run(other, "SELECT FROM tailrace.internal_command WHERE id = ? FOR UPDATE", id));
            UUID earlier = unflushed.get(2, TimeUnit.MINUTES);
            stack.postgres().stopImmediate();
            stack.postgres().start();
            String key = "key-" + ids.indexOf(earlier);
            UUID later = shop.insert("ship", key);
            shop.redeliver(later, "ship", key, 0, "1:" + (KEYS + 1));

            resume.countDown();

            ids.add(later);
            assertAllRanOnce(shop);
            assertThat(shop.effectsOf(key)).isEqualTo(ExecutorFixture.toStrings(earlier, later));
        }
    }

    @Test
    void interceptorThatTakesCompletionForFinalGetsFlushedCommits(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ONE_PATIENT_WORKER)) {
            resume.countDown();
            drain(shop, Handlers.builder().aroundRuns((run, next) -> next.proceed()), id -> {});

            assertAllRanOnce(shop);
            assertThat(shop.count("SELECT count(*) FROM unflushed")).isZero();
        }
    }

    @Test
    void keyWhoseNextRowMustWaitSharesTheFlushAndKeepsItsOrder(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ONE_PATIENT_WORKER)) {
            stack.execute(RECORD_UNFLUSHED);
            // A name of its own holds the worker, because the scheduler charges that time to the name.
            CountDownLatch held = new CountDownLatch(1);
            ids.add(shop.sendDue("hold", "hold"));
            Handlers.Builder handlers = Handlers.builder()
                    .add(EffectHandlers.succeeding("pack"))
                    .add(EffectHandlers.succeeding("ship"))
                    .add(EffectHandlers.handler("hold", command -> {
                        held.countDown();
                        queued.await();
                        return Result.success();
                    }));
            shop.executor(shop.config, registry, handlers.build());
            assertThat(held.await(2, TimeUnit.MINUTES)).isTrue();
            for (int i = 0; i < KEYS; i++) {
                ids.add(shop.sendDue("pack", "key-" + i));
                ids.add(shop.sendDue("ship", "key-" + i));
                ids.add(shop.sendDue("ship", "other-" + i));
            }

            startWhenAllAreQueued(shop);

            assertAllRanOnce(shop);
            assertThat(shop.count("""
                    SELECT count(*) FROM unflushed JOIN tailrace.internal_command USING (id)
                     WHERE command_name = 'pack'""")).isPositive();
            assertThat(shop.count("""
                    SELECT count(*) FROM tailrace.internal_command pack JOIN tailrace.internal_command ship USING (ordering_key)
                     WHERE pack.command_name = 'pack' AND pack.completed_at < ship.completed_at""")).isEqualTo(KEYS);
        }
    }

    private interface Hook {
        void onUnflushed(UUID id) throws SQLException;
    }

    /** Lets one worker run a backlog with one command for each key. They come from lanes, so each has a reply. */
    private void drain(ExecutorFixture shop, Handlers.Builder handlers, Hook hook) throws SQLException {
        shop.stack.execute(RECORD_UNFLUSHED);
        try (Connection connection = shop.stack.connect()) {
            for (int i = 0; i < KEYS; i++) {
                ids.add(ExecutorFixture.insert(connection, "ship", "key-" + i));
                shop.redeliver(ids.get(i), "ship", "key-" + i, 0, "1:" + i);
            }
        }
        handlers.add(EffectHandlers.handler("ship", command -> {
            queued.await();
            Optional<UUID> found =
                    Sql.first(command.connection(), "SELECT id FROM unflushed", row -> row.getObject(1, UUID.class));
            if (found.isPresent() && !unflushed.isDone()) {
                hook.onUnflushed(found.get());
                unflushed.complete(found.get());
                resume.await();
            }
            return Result.success();
        }));
        shop.executor(shop.config, registry, handlers.build());
        startWhenAllAreQueued(shop);
    }

    private void startWhenAllAreQueued(ExecutorFixture shop) throws SQLException {
        shop.awaitUntil(() -> registry.get("tailrace.executor.queued").gauge().value() == ids.size());
        queued.countDown();
    }

    private void assertAllRanOnce(ExecutorFixture shop) throws SQLException {
        shop.awaitAllCommitted();
        assertThat(shop.count(
                        "SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED' AND attempts = 0"))
                .isEqualTo(ids.size());
        assertThat(shop.count("SELECT count(*) FROM effect")).isEqualTo(ids.size());
    }
}
