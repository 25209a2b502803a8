package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that only one of several engines streams, and that a standby takes over within a time limit. */
@RealParts
@Tag("long")
class TakeoverTest {

    @Test
    void oneOfTwoStandbysTakesOverAfterKill(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String topic = stack.namespace() + ".raw.events";
        try (ChildJvm holder = EngineProcess.start(stack)) {
            holder.awaitLine(EngineProcess.READY, EngineFixture.TIMEOUT);
            try (ChildJvm child = EngineProcess.start(stack);
                    EngineFixture standby = new EngineFixture(stack).started()) {
                child.awaitLine("ready to take over", EngineFixture.TIMEOUT);
                assertThat(standby.engine.health().state()).isEqualTo(Health.State.STANDBY);
                assertThat(standby.gauge("lease.held")).isZero();
                assertThat(standby.gauge("heartbeat.age"))
                        .as("a standby receives no heartbeats")
                        .isNaN();

                // Several batches, so that the kill probably interrupts one.
                stack.execute(insert("before.death", 5_000));
                holder.kill();
                stack.execute(insert("after.death", 1));
                assertThat(stack.reader().awaitCount(5_001, EngineFixture.TIMEOUT, topic))
                        .hasSize(5_001);

                boolean localTookOver = standby.engine.health().state() != Health.State.STANDBY;
                if (localTookOver) {
                    standby.awaitState(Health.State.READY);
                    assertThat(child.output()).noneMatch(line -> line.contains(EngineProcess.READY));
                    assertThat(standby.registry
                                    .get(EngineMetrics.PREFIX + "start.step")
                                    .timers())
                            .allSatisfy(step -> assertThat(step.count()).isPositive());
                } else {
                    child.awaitLine(EngineProcess.READY, EngineFixture.TIMEOUT);
                    assertThat(standby.engine.health().state()).isEqualTo(Health.State.STANDBY);
                }
                stack.execute(insert("after.all", 1));
                assertThat(stack.reader().countAfter(5_002, Duration.ofSeconds(90), topic))
                        .isEqualTo(5_002);
            }
        }
    }

    @Test
    void standbyTakesOverFromPausedHolderWithoutDuplicates(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (ChildJvm holder = EngineProcess.start(stack)) {
            holder.awaitLine(EngineProcess.READY, EngineFixture.TIMEOUT);
            try (EngineFixture standby = new EngineFixture(stack).started()) {
                assertThat(standby.engine.health().state()).isEqualTo(Health.State.STANDBY);
                stack.execute(insert("with.standby", 1));
                stack.reader().awaitCount(1, EngineFixture.TIMEOUT, standby.topics.rawEvents());
                assertThat(holder.output())
                        .as("the holder was never disturbed")
                        .noneMatch(line -> line.contains("WAITING"));

                // SIGSTOP leaves the connections open, so the lease has to expire.
                holder.pause();
                stack.execute(insert("while.paused", 1));
                stack.reader().awaitCount(2, EngineFixture.TIMEOUT, standby.topics.rawEvents());

                // The previous holder resumes and becomes a standby without publishing its buffered rows.
                holder.resume();
                holder.awaitLine("engine is STANDBY", EngineFixture.TIMEOUT);
                stack.execute(insert("after.all", 1));
                assertThat(types(stack, standby, 3))
                        .containsExactlyInAnyOrder("with.standby", "while.paused", "after.all");
                standby.awaitState(Health.State.READY);
                assertThat(standby.gauge("lease.held")).isOne();
            }
        }
    }

    /** After a network cut, the server keeps the lease session and the walsender that holds the slot. */
    @Test
    void terminatesOrphanedWalsender(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        // The server would otherwise end the walsender itself after a minute.
        stack.execute("ALTER DATABASE %s SET wal_sender_timeout = '1h'".formatted(stack.database()));
        String walsender = "SELECT coalesce(max(active_pid), 0) FROM pg_replication_slots WHERE database = '"
                + stack.database() + "'";
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port());
                EngineFixture fixture = new EngineFixture(
                                stack,
                                EngineFixture.config(
                                        stack.namespace(), stack.database(), proxy.port(), stack.bootstrapServers()))
                        .started()) {
            fixture.awaitState(Health.State.READY);
            String before = EngineFixture.query(stack, walsender);
            proxy.abandonAll();
            stack.execute(insert("after.cut", 1));
            await().atMost(EngineFixture.TIMEOUT)
                    .until(() -> fixture.engine.health().state() != Health.State.READY);
            assertThat(EngineFixture.query(stack, walsender))
                    .as("the old walsender still exists")
                    .isEqualTo(before);
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
            assertThat(EngineFixture.query(stack, walsender)).isNotEqualTo(before);
            fixture.awaitState(Health.State.READY);
        }
    }

    @Test
    void standbyReportsThatItCannotTakeOver(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture holder = new EngineFixture(stack).started()) {
            holder.awaitState(Health.State.READY);
            try (EngineFixture standby = new EngineFixture(
                            stack,
                            EngineFixture.config(
                                    stack.namespace(),
                                    stack.database(),
                                    stack.postgres().port(),
                                    "127.0.0.1:1"))
                    .started()) {
                await().atMost(EngineFixture.TIMEOUT)
                        .until(() -> standby.engine.health().detail().contains("could not take over"));
                assertThat(standby.engine.health().isAvailable()).isFalse();
                assertThat(standby.engine.health().state()).isEqualTo(Health.State.STANDBY);
            }
            assertThat(holder.engine.health().state()).isEqualTo(Health.State.READY);
        }
    }

    private static String insert(String name, int rows) {
        return "INSERT INTO tailrace.outbox (event_name) SELECT '%s' FROM generate_series(1, %d)".formatted(name, rows);
    }

    private static List<String> types(Stack stack, EngineFixture fixture, int count) {
        return stack.reader().awaitCount(count, EngineFixture.TIMEOUT, fixture.topics.rawEvents()).stream()
                .map(record -> EngineFixture.header(record, "ce_type"))
                .toList();
    }
}
