package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import io.tailrace.testkit.TopicReader;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that closing the engine is idempotent, and ends in every state and outage without halting the process. */
@RealParts
@Tag("long")
class StopTest {

    /** Tells a stop from a wait for a server that never answers. */
    private static final Duration HUNG = Duration.ofSeconds(45);

    /** The value of Debezium's {@code executor.shutdown.timeout.ms}. */
    private static final Duration DEBEZIUM_SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

    @Test
    void stopsBeforeStartOnStandbyAndWhileResuming(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        EngineFixture unstarted = new EngineFixture(stack);
        assertStops(unstarted);
        // start() returns once Debezium is started, before the first row or heartbeat.
        EngineFixture resuming = new EngineFixture(stack).started();
        try (EngineFixture holder = resuming;
                EngineFixture standby = new EngineFixture(stack).started()) {
            assertThat(standby.engine.health().state()).isEqualTo(Health.State.STANDBY);
            assertStops(standby);
            assertThat(holder.engine.health().state()).isIn(Health.State.STARTING, Health.State.READY);
        }
        EngineFixture restarted = new EngineFixture(stack).started();
        assertThat(restarted.engine.health().state()).isEqualTo(Health.State.STARTING);
        assertStops(restarted);
    }

    @Test
    void stopsWhileDatabaseIsUnresponsive(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            TailraceConfig config =
                    EngineFixture.config(stack.namespace(), stack.database(), proxy.port(), stack.bootstrapServers());
            EngineFixture streaming = new EngineFixture(stack, config).started();
            streaming.awaitState(Health.State.READY);
            proxy.silence();
            assertStops(streaming);
            proxy.resume();
            proxy.cutAll();

            EngineFixture resuming = new EngineFixture(stack, config).started();
            proxy.silence();
            assertStops(resuming);

            // The database is unresponsive from the first connection attempt.
            EngineFixture starting = new EngineFixture(stack, config);
            Thread starter = new Thread(starting.engine::start);
            starter.start();
            await().until(() -> starting.engine.health().state() == Health.State.STARTING);
            assertStops(starting);
            starter.join();
            proxy.resume();
            proxy.refuse();

            EngineFixture backingOff = new EngineFixture(stack, config).started();
            backingOff.awaitState(Health.State.WAITING);
            assertThat(backingOff.engine.health().detail()).contains("the database");
            assertStops(backingOff);
        }
    }

    @Test
    void stopsWhileBrokerIsDown(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        EngineFixture inBatch = new EngineFixture(stack).started();
        inBatch.awaitState(Health.State.READY);
        stack.kafka().stop();
        awaitBatch(stack);
        assertStops(inBatch);
        EngineFixture starting = new EngineFixture(stack).started();
        assertThat(starting.engine.health().state()).isEqualTo(Health.State.WAITING);
        assertStops(starting);
        stack.kafka().start();
    }

    @Test
    void stopsWhileBrokerIsUnresponsive(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", 0);
                EmbeddedBroker broker =
                        EmbeddedBroker.builder().advertisedPort(proxy.port()).start()) {
            proxy.retarget(broker.port());
            TailraceConfig config = EngineFixture.config(
                    stack.namespace(), stack.database(), stack.postgres().port(), "127.0.0.1:" + proxy.port());
            EngineFixture inBatch = new EngineFixture(stack, config).started();
            inBatch.awaitState(Health.State.READY);
            proxy.silence();
            awaitBatch(stack);
            assertStops(inBatch);
            EngineFixture starting = new EngineFixture(stack, config);
            Thread starter = new Thread(starting.engine::start);
            starter.start();
            await().atMost(EngineFixture.TIMEOUT).until(() -> starting.gauge("lease.held") == 1);
            assertStops(starting);
            starter.join();
            proxy.resume();
        }
    }

    /** The reader is blocked on a full queue that is no longer drained, so the stop must release it. */
    @Test
    void stopsDuringBacklog(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("INSERT INTO tailrace.outbox (event_name) SELECT 'in.backlog' FROM generate_series(1, 100000)");
        TailraceConfig config = EngineFixture.config(
                stack.namespace(),
                stack.database(),
                stack.postgres().port(),
                stack.bootstrapServers(),
                TableNames.DEFAULT,
                64);
        // Otherwise every stop would wait for Debezium's timeout. A busy machine delays only some, so one quick stop is
        // proof.
        await().dontCatchUncaughtExceptions().atMost(Duration.ofMinutes(3)).until(() -> {
            EngineFixture streaming = new EngineFixture(stack, config).started();
            streaming.awaitState(Health.State.READY);
            await().atMost(EngineFixture.TIMEOUT)
                    .pollInterval(Duration.ofMillis(1))
                    .until(StopTest::isReaderBlocked);
            Deadline timeout = Deadline.after(DEBEZIUM_SHUTDOWN_TIMEOUT);
            assertStops(streaming);
            return !timeout.isExpired();
        });
    }

    private static boolean isReaderBlocked() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getClassName().endsWith(".ChangeQueue")
                        && frame.getMethodName().equals("awaitNotFull"));
    }

    /** Resembles a temporary lack of in-sync replicas: the engine reports that it is not ready, and keeps retrying. */
    @Test
    void resumesWhenBrokerRespondsAgain(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", 0);
                EmbeddedBroker broker =
                        EmbeddedBroker.builder().advertisedPort(proxy.port()).start()) {
            proxy.retarget(broker.port());
            TailraceConfig config = EngineFixture.config(
                    stack.namespace(), stack.database(), stack.postgres().port(), "127.0.0.1:" + proxy.port());
            Duration stallTimeout = Duration.ofSeconds(5);
            try (EngineFixture fixture = new EngineFixture(stack, config, Clock.systemUTC(), stallTimeout).started()) {
                fixture.awaitState(Health.State.READY);
                proxy.silence();
                awaitBatch(stack);
                fixture.awaitState(Health.State.WAITING);
                assertThat(fixture.gauge("heartbeat.age")).isGreaterThan(4);
                assertThat(fixture.gauge("slot.unconfirmed")).isPositive();
                proxy.resume();
                assertThat(TopicReader.on(broker.bootstrapServers())
                                .countAfter(1, Duration.ofSeconds(90), fixture.topics.rawEvents()))
                        .isEqualTo(1);
                fixture.awaitState(Health.State.READY);
                await().atMost(EngineFixture.TIMEOUT).until(() -> fixture.gauge("heartbeat.age") < 5);
            }
        }
    }

    /** Otherwise Debezium would hold the slot until the process exits. */
    @Test
    void haltsProcessIfDebeziumDoesNotStop(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        BlockingClock clock = new BlockingClock();
        try (EngineFixture fixture = new EngineFixture(stack, EngineFixture.config(stack), clock).started()) {
            fixture.awaitState(Health.State.READY);
            clock.block();
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('in.batch')");
            await().atMost(EngineFixture.TIMEOUT).until(clock::hasBlockedThread);
            assertTimeoutPreemptively(HUNG, fixture::close);
            assertThat(fixture.haltCount).hasPositiveValue();
        } finally {
            clock.release();
        }
    }

    @Test
    void staysFailedIfProcessOutlivesStuckDebezium(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        BlockingClock clock = new BlockingClock();
        String leases =
                " FROM pg_locks JOIN pg_database d ON d.oid = database WHERE locktype = 'advisory' AND datname = current_database()";
        try (EngineFixture fixture = new EngineFixture(stack, EngineFixture.config(stack), clock).started()) {
            fixture.awaitState(Health.State.READY);
            clock.block();
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('in.batch')");
            await().atMost(EngineFixture.TIMEOUT).until(clock::hasBlockedThread);
            stack.execute("SELECT pg_terminate_backend(pid)" + leases);
            await().atMost(EngineFixture.TIMEOUT).until(() -> fixture.haltCount.get() > 0);
            clock.release();

            fixture.awaitState(Health.State.FAILED);
            assertThat(fixture.engine.health().detail()).contains("restart the process");
            assertThat(EngineFixture.query(stack, "SELECT count(*)" + leases)).isEqualTo("0");
        } finally {
            clock.release();
        }
    }

    /** A clock that blocks Debezium's thread uninterruptibly in the middle of a batch. */
    private static final class BlockingClock extends Clock {

        private final CountDownLatch released = new CountDownLatch(1);
        private final AtomicInteger blockedThreads = new AtomicInteger();
        private volatile boolean blocking;

        void block() {
            blocking = true;
        }

        void release() {
            released.countDown();
        }

        boolean hasBlockedThread() {
            return blockedThreads.get() > 0;
        }

        @Override
        public Instant instant() {
            if (blocking
                    && StackWalker.getInstance()
                            .walk(frames -> frames.anyMatch(
                                    frame -> frame.getClassName().startsWith("io.debezium.")))) {
                blockedThreads.incrementAndGet();
                boolean interrupted = false;
                while (released.getCount() > 0) {
                    try {
                        released.await();
                    } catch (InterruptedException _) {
                        interrupted = true;
                    }
                }
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
            return Clock.systemUTC().instant();
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }

    private static void awaitBatch(Stack stack) throws Exception {
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('in.batch')");
        String end = EngineFixture.query(stack, "SELECT pg_current_wal_lsn()::text");
        await().alias("the server has sent the row to the engine")
                .atMost(EngineFixture.TIMEOUT)
                .until(() -> EngineFixture.query(
                                stack, "SELECT bool_or(sent_lsn >= '%s') FROM pg_stat_replication".formatted(end))
                        .equals("t"));
    }

    private static void assertStops(EngineFixture fixture) {
        assertTimeoutPreemptively(HUNG, fixture::close);
        fixture.close();
        assertThat(fixture.engine.health().state()).isEqualTo(Health.State.STOPPED);
        assertThat(fixture.haltCount).hasValue(0);
    }
}
