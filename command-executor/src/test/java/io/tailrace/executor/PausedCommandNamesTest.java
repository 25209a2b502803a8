package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests command names that are paused by an operator, a missing handler or the circuit breaker. The test acts as the
 * router and dispatches resumed rows.
 */
@RealParts
class PausedCommandNamesTest {

    private static final String COUNT_PAUSED = "SELECT count(*) FROM tailrace.internal_command WHERE hold = 'ship'";

    @Test
    void patternPausesMatchingNamesUntilItIsResumed(Stack stack) throws Exception {
        String countPaused = "SELECT count(*) FROM tailrace.internal_command WHERE hold = 'sh*'";
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("SELECT tailrace.pause_commands('sh*')");
            shop.executor(EffectHandlers.succeeding("ship"), EffectHandlers.succeeding("bill"));
            UUID paused = shop.sendDue("ship", "o-1");
            shop.awaitStatus(shop.sendDue("bill", "o-2"), "COMPLETED");
            shop.awaitAllCommitted();
            assertThat(shop.effects(paused)).isZero();
            shop.awaitCount(countPaused, 1);

            stack.execute("SELECT tailrace.resume_commands('sh*')");
            shop.awaitCount(countPaused, 0);
            dispatch(shop, paused);
            assertThat(shop.awaitStatus(paused, "COMPLETED")).containsEntry("attempts", "0");
        }
    }

    @Test
    void pauseOfATenantLetsOtherTenantsRun(Stack stack) throws Exception {
        String countPaused = "SELECT count(*) FROM tailrace.internal_command WHERE hold = '%s'";
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("SELECT tailrace.pause_commands('ship@north'), tailrace.pause_commands('*@east')");
            shop.executor(EffectHandlers.succeeding("ship"));
            UUID north = shop.insert("ship", "north");
            UUID east = shop.insert("ship", "east");
            UUID eastern = shop.insert("ship", "eastern");
            stack.execute("UPDATE tailrace.internal_command SET tenant_id = ordering_key");
            shop.sendDue(north, "ship", "north", 0);
            shop.sendDue(east, "ship", "east", 0);
            shop.sendDue(eastern, "ship", "eastern", 0);
            shop.awaitStatus(eastern, "COMPLETED");
            shop.awaitAllCommitted();
            assertThat(shop.effects(north) + shop.effects(east)).isZero();
            shop.awaitCount(countPaused.formatted("*@east"), 1);

            stack.execute("SELECT tailrace.resume_commands('*@east')");
            shop.awaitCount(countPaused.formatted("*@east"), 0);
            dispatch(shop, east);
            shop.awaitStatus(east, "COMPLETED");
            shop.awaitCount(countPaused.formatted("ship@north"), 1);
        }
    }

    @Test
    void pauseSurvivesRestartAndResumeKeepsOrder(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("SELECT tailrace.pause_commands('ship', 'ops', 'stocktaking')");
            CommandExecutor first = shop.executor(EffectHandlers.succeeding("ship"), EffectHandlers.succeeding("bill"));
            UUID keyed = shop.sendDue("ship", "o-1");
            UUID unkeyed = shop.sendDue("ship", null);
            UUID blocked = shop.sendDue("bill", "o-1");
            UUID other = shop.sendDue("bill", "o-2");
            assertPaused(shop, keyed);
            assertPaused(shop, unkeyed);
            assertThat(shop.repliesTo(blocked, 1).get(0)).containsEntry("tailrace-kind", "behind");
            shop.awaitStatus(other, "COMPLETED");
            shop.awaitAllCommitted();
            first.close();

            shop.executor(EffectHandlers.succeeding("ship"), EffectHandlers.succeeding("bill"));
            UUID later = shop.sendDue("ship", "o-3");
            assertPaused(shop, later);
            assertThat(shop.effects(keyed) + shop.effects(later)).isZero();

            stack.execute("SELECT tailrace.resume_commands('ship')");
            shop.awaitCount(COUNT_PAUSED, 0);
            for (UUID id : List.of(keyed, unkeyed, later)) {
                dispatch(shop, id);
                assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            }
            shop.dispatch(shop.replyRecordsTo(blocked, 1).get(0));
            shop.awaitStatus(blocked, "COMPLETED");
            assertThat(shop.effectsOf("o-1")).containsExactly(keyed.toString(), blocked.toString());
        }
    }

    @Test
    void runningExecutorsNoticePause(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitStatus(shop.sendDue("ship", null), "COMPLETED");
            stack.execute("SELECT tailrace.pause_commands('ship')");
            // The executor polls for pauses once a second.
            shop.awaitUntil(() -> {
                UUID id = shop.sendDue("ship", null);
                shop.awaitUntil(() -> !"PENDING".equals(shop.row(id).get("status"))
                        || "ship".equals(shop.row(id).get("hold")));
                return "ship".equals(shop.row(id).get("hold"));
            });
        }
    }

    @Test
    @Tag("long")
    void failedPauseWriteDoesNotAffectOtherNames(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("ALTER TABLE tailrace.pause ADD CHECK (name <> 'bill@acme')");
            CommandHandler down = new CommandHandler() {
                @Override
                public Set<String> names() {
                    return Set.of("bill", "mail");
                }

                @Override
                public Result handle(CommandContext command) {
                    return Result.unavailable("bank", Duration.ofMinutes(1));
                }
            };
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, down, EffectHandlers.succeeding("ship"));
            for (int n = 0; n < 10; n++) {
                shop.repliesTo(shop.sendDue("bill", "b-" + n), 1);
            }
            assertThat(meters.get("tailrace.executor.unavailable.age")
                            .tag("name", "bill")
                            .gauge()
                            .value())
                    .isPositive();
            // The executor still reads new pauses and writes its later updates.
            stack.execute("SELECT tailrace.pause_commands('ship')");
            shop.awaitUntil(() -> {
                UUID id = shop.sendDue("ship", null);
                shop.awaitUntil(() -> !"PENDING".equals(shop.row(id).get("status"))
                        || "ship".equals(shop.row(id).get("hold")));
                return "ship".equals(shop.row(id).get("hold"));
            });
            for (int n = 0; n < 10; n++) {
                shop.sendDue("mail", "m-" + n);
            }
            shop.awaitCount("SELECT count(*) FROM tailrace.pause WHERE name = 'mail@acme' AND kind = 'broken'", 1);
        }
    }

    @Test
    void cancelAndRunNowApplyToPausedCommands(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("SELECT tailrace.pause_commands('ship')");
            shop.executor(EffectHandlers.succeeding("ship"));
            UUID cancelled = shop.sendDue("ship", null);
            UUID runNow = shop.sendDue("ship", null);
            assertPaused(shop, cancelled);
            assertPaused(shop, runNow);
            stack.execute(
                    "SELECT tailrace.cancel_command('" + cancelled + "')",
                    "SELECT tailrace.run_command_now('" + runNow + "')");
            dispatch(shop, cancelled);
            dispatch(shop, runNow);
            // The name is still paused, so the run-now command is paused again.
            shop.awaitUntil(() -> "3".equals(shop.row(runNow).get("turn")));
            assertThat(shop.row(runNow)).containsEntry("hold", "ship").containsEntry("status", "PENDING");
            assertThat(shop.row(cancelled)).containsEntry("hold", null).containsEntry("status", "CANCELLED");
            assertThat(shop.effects(runNow) + shop.effects(cancelled)).isZero();
        }
    }

    /** A crash between two transactions, or a resume that races with a stamp, leaves such a row. */
    @Test
    void resumesPausedRowWhoseNameIsNoLongerPaused(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID id = shop.insert("ship", null);
            stack.execute("UPDATE tailrace.internal_command SET turn = 1, place = (1::bigint << 48) + 5, hold = 'ship',"
                    + " not_before = 'infinity' WHERE id = '" + id + "'");
            shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitCount(COUNT_PAUSED, 0);
            assertThat(shop.row(id)).containsEntry("turn", "2");
            dispatch(shop, id);
            shop.awaitStatus(id, "COMPLETED");
        }
    }

    @Test
    void aWebhooksPatternResumesAMissingNameAndServesNewOnesByTheirOwnSettings(Stack stack) throws Exception {
        ExecutorConfig waiting = config(MissingHandler.WAIT, Map.of("shop.off", "not today"));
        try (StubHttpServer endpoint = new StubHttpServer(_ -> StubHttpServer.status(204));
                ExecutorFixture shop = ExecutorFixture.open(stack, waiting)) {
            CommandExecutor old = shop.executor(EffectHandlers.succeeding("shop.bill"));
            UUID early = shop.sendDue("shop.ship", "o-1");
            shop.repliesTo(early, 1);
            assertThat(shop.row(early)).containsEntry("hold", "shop.ship");
            old.close();

            Duration minute = Duration.ofMinutes(1);
            WebhookConfig hook =
                    ExecutorTestConfigs.webhook(Secret.of(endpoint.url()), minute, minute, minute, true, Map.of());
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(
                    shop.config.with(waiting.with(minute, Map.of("shop.*", hook))),
                    meters,
                    EffectHandlers.succeeding("shop.bill"));
            shop.awaitCount(COUNT_PAUSED, 0);
            dispatch(shop, early);
            shop.awaitStatus(early, "COMPLETED");
            shop.awaitStatus(shop.sendDue("shop.export", "o-1"), "COMPLETED");
            shop.awaitStatus(shop.sendDue("shop.bill", "o-1"), "COMPLETED");
            for (String name : List.of("shop.off", "crm.sync")) {
                UUID id = shop.sendDue(name, name);
                shop.repliesTo(id, 1);
                assertThat(shop.row(id)).containsEntry("hold", name);
            }

            assertThat(endpoint.requests)
                    .map(request -> request.headers().get("Ce-type"))
                    .containsExactly("shop.ship", "shop.export");
            shop.awaitMeter(meters, "tailrace.executor.processed", "name", "shop.export", 1);
        }
    }

    @Test
    void commandWithoutHandlerWaitsForCapableExecutor(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, config(MissingHandler.WAIT, Map.of()))) {
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            CommandExecutor old = shop.executor(shop.config, meters, EffectHandlers.succeeding("bill"));
            UUID id = shop.sendDue("ship", "o-1");
            assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-error-class", "HandlerMissing");
            assertPaused(shop, id);
            assertThat(shop.count("SELECT count(*) FROM tailrace.pause WHERE name = 'ship' AND kind = 'missing'"))
                    .isEqualTo(1);
            assertThat(meters.get("tailrace.executor.handler.missing").counter().count())
                    .isEqualTo(1);
            old.close();
            shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitCount(COUNT_PAUSED, 0);
            dispatch(shop, id);
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(shop.count("SELECT count(*) FROM tailrace.pause")).isZero();
        }
    }

    @Test
    void disabledCommandWaitsForExecutorWhereItIsEnabled(Stack stack) throws Exception {
        ExecutorConfig off = config(MissingHandler.DEAD, Map.of("ship", "the port is closed"));
        try (ExecutorFixture shop = ExecutorFixture.open(stack, off)) {
            CommandExecutor closed = shop.executor(EffectHandlers.succeeding("ship"));
            UUID id = shop.sendDue("ship", null);
            assertPaused(shop, id);
            assertThat(shop.row(id).get("last_error")).contains("ship is switched off: the port is closed");
            closed.close();
            shop.executor(
                    ExecutorTestConfigs.of(
                            stack.namespace(),
                            stack.postgres().port(),
                            stack.database(),
                            stack.bootstrapServers(),
                            config(MissingHandler.DEAD, Map.of())),
                    new SimpleMeterRegistry(),
                    EffectHandlers.succeeding("ship"));
            shop.awaitCount(COUNT_PAUSED, 0);
            dispatch(shop, id);
            shop.awaitStatus(id, "COMPLETED");
        }
    }

    @Test
    void circuitBreakerPausesTenantUntilProbeSucceeds(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicBoolean down = new AtomicBoolean(true);
            AtomicInteger runs = new AtomicInteger();
            ConcurrentLinkedQueue<UUID> probes = new ConcurrentLinkedQueue<>();
            CommandHandler ship = EffectHandlers.handler("ship", command -> {
                runs.incrementAndGet();
                probes.add(command.id());
                return down.get() ? Result.unavailable("carrier", Duration.ofSeconds(1)) : Result.success();
            });
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, Handlers.of(ship));
            for (int n = 0; n < 10; n++) {
                shop.sendDue("ship", "o-" + n);
            }
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.pause WHERE name = 'ship@acme' AND kind = 'broken'"
                            + " AND note = 'carrier is unavailable'",
                    1);
            assertThat(runs.get()).isEqualTo(10);
            shop.awaitUntil(() -> meters.get("tailrace.executor.paused.names")
                            .tag("kind", "broken")
                            .gauge()
                            .value()
                    == 1);
            // While the breaker is open, a row that fails waits until it is the probe.
            List<UUID> waiting = new ArrayList<>();
            for (int n = 0; n < 5; n++) {
                waiting.add(shop.sendDue("ship", "p-" + n));
            }
            for (UUID id : waiting) {
                shop.repliesTo(id, 1);
            }
            probes.clear();
            UUID probe = awaitProbe(shop);
            dispatch(shop, probe);
            // The probe fails and is paused again without using an attempt.
            shop.awaitUntil(() -> probes.contains(probe));
            shop.awaitUntil(() -> "ship@acme".equals(shop.row(probe).get("hold")));
            assertThat(shop.row(probe)).containsEntry("attempts", "0");

            down.set(false);
            UUID next = awaitProbe(shop);
            dispatch(shop, next);
            shop.awaitStatus(next, "COMPLETED");
            shop.awaitCount("SELECT count(*) FROM tailrace.pause", 0);
            shop.awaitCount("SELECT count(hold) FROM tailrace.internal_command", 0);
            for (UUID id : waiting) {
                if (!id.equals(next)) {
                    dispatch(shop, id);
                }
                assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
                assertThat(shop.effects(id)).isEqualTo(1);
            }
        }
    }

    /** The breaker may open and send its probe between two polls of the executor that runs the probe. */
    @Test
    void probeClosesBreakerThatExecutorHasNotSeenOpen(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch running = new CountDownLatch(1);
            CountDownLatch go = new CountDownLatch(1);
            shop.executor(EffectHandlers.handler("ship", _ -> {
                running.countDown();
                go.await();
                return Result.success();
            }));
            UUID probe = shop.insert("ship", "o-1");
            stack.execute("UPDATE tailrace.internal_command SET turn = 2, place = (1::bigint << 48) + 5");
            dispatch(shop, probe);
            running.await();
            stack.execute("INSERT INTO tailrace.pause (name, kind, probe, probe_at) VALUES ('ship', 'broken', '" + probe
                    + "', now() + interval '1 hour')");
            go.countDown();
            shop.awaitStatus(probe, "COMPLETED");
            shop.awaitCount("SELECT count(*) FROM tailrace.pause", 0);
        }
    }

    @Test
    void probeThatSnoozesClosesBreaker(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID probe = shop.insert("ship", "o-1");
            stack.execute(
                    "UPDATE tailrace.internal_command SET turn = 2, place = (1::bigint << 48) + 5, last_error = 'Unavailable'",
                    "INSERT INTO tailrace.pause (name, kind, probe, probe_at) VALUES ('ship', 'broken', '" + probe
                            + "', now() + interval '1 hour')");
            shop.executor(EffectHandlers.handler("ship", _ -> Result.snooze(Instant.MAX)));
            dispatch(shop, probe);
            shop.repliesTo(probe, 1);
            shop.awaitCount("SELECT count(*) FROM tailrace.pause", 0);
            assertThat(shop.row(probe))
                    .containsEntry("status", "PENDING")
                    .containsEntry("attempts", "0")
                    .containsEntry("hold", null);
        }
    }

    @Test
    void probeOfAPausedTenantIsReplacedAtOnce(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID north = shop.insert("ship", "north");
            UUID south = shop.insert("ship", "south");
            stack.execute(
                    "UPDATE tailrace.internal_command SET tenant_id = ordering_key, turn = 2, place = (1::bigint << 48) + 5",
                    "UPDATE tailrace.internal_command SET hold = 'ship', not_before = 'infinity' WHERE tenant_id = 'south'",
                    "INSERT INTO tailrace.pause (name, kind, probe, probe_at) VALUES ('ship', 'broken', '" + north
                            + "', now() + interval '1 hour')",
                    "SELECT tailrace.pause_commands('*@north')");
            shop.executor(EffectHandlers.succeeding("ship"));
            dispatch(shop, north);

            shop.awaitCount("SELECT count(*) FROM tailrace.pause WHERE probe = '" + south + "'", 1);
            shop.repliesTo(north, 1);
            assertThat(shop.row(north)).containsEntry("hold", "*@north");
        }
    }

    private static UUID awaitProbe(ExecutorFixture shop) {
        String probe = "SELECT count(*) FROM tailrace.internal_command c JOIN tailrace.pause p ON p.probe = c.id"
                + " WHERE c.hold IS NULL AND c.not_before <= clock_timestamp()";
        shop.awaitCount(probe, 1);
        try (var connection = shop.stack.connect();
                var rows = connection.createStatement().executeQuery("SELECT probe FROM tailrace.pause")) {
            rows.next();
            return Objects.requireNonNull(rows.getObject(1, UUID.class));
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void assertPaused(ExecutorFixture shop, UUID id) throws SQLException {
        shop.awaitUntil(() -> "ship".equals(shop.row(id).get("hold")));
        assertThat(shop.repliesTo(id, 1).get(0))
                .containsEntry("tailrace-kind", "failed")
                .containsEntry("tailrace-attempt", "0");
        var row = shop.row(id);
        assertThat(row)
                .containsEntry("status", "PENDING")
                .containsEntry("attempts", "0")
                .containsEntry("not_before", "infinity");
    }

    /** Redelivers the row as its lane would. */
    private static void dispatch(ExecutorFixture shop, UUID id) throws SQLException {
        var row = shop.row(id);
        long place = Long.parseLong(Objects.requireNonNull(row.get("place")));
        shop.redeliver(
                id,
                Objects.requireNonNull(row.get("command_name")),
                row.get("ordering_key"),
                Integer.parseInt(Objects.requireNonNull(row.get("turn"))),
                (place >> 48) + ":" + (place & 0xFFFF_FFFF_FFFFL));
    }

    private static ExecutorConfig config(MissingHandler missing, Map<String, String> switchedOff) {
        return new ExecutorConfig(
                4,
                ExecutorTestConfigs.FAST_RETRY,
                Map.of(),
                Duration.ofSeconds(10),
                missing,
                Duration.ofSeconds(5),
                switchedOff,
                ExecutorConfig.EXTERNAL_LEASE,
                Map.of(),
                DeadLetterPolicy.of(OnDeadLetter.AUTO),
                Duration.ZERO,
                OptionalInt.empty());
    }
}
