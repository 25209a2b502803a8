package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.engine.StallDetector.StreamSample;
import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.engine.source.SlotStats;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a stalled stream is restarted, a busy one is not, and failed heartbeat writes are reported. */
@RealParts
@Tag("long")
class StallDetectorTest {

    /** A third of the default. Detection takes three timeouts. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(5);

    /** Covers three stall timeouts and a restart. */
    private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(2);

    @Test
    void restartsStreamAfterSilentConnectionLoss(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            assertSurvivesBlackHole(
                    stack,
                    proxy,
                    "SELECT client_port FROM pg_stat_replication JOIN pg_replication_slots ON pid = active_pid WHERE database = '"
                            + stack.database() + "'");
        }
    }

    /** The WAL reader thread also writes the heartbeats, and blocks until the server responds. */
    @Test
    void restartsStreamWhenHeartbeatQueryHangs(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            assertSurvivesBlackHole(
                    stack,
                    proxy,
                    "SELECT client_port FROM pg_stat_activity WHERE datname = '" + stack.database()
                            + "' AND query LIKE 'SELECT pg_logical_emit_message%' AND application_name LIKE 'tailrace-stream-%'");
        }
    }

    private static void assertSurvivesBlackHole(Stack stack, TcpProxy proxy, String clientPortQuery) throws Exception {
        try (EngineFixture fixture = new EngineFixture(
                        stack,
                        EngineFixture.config(
                                stack.namespace(), stack.database(), proxy.port(), stack.bootstrapServers()),
                        Clock.systemUTC(),
                        STALL_TIMEOUT)
                .started()) {
            fixture.awaitState(Health.State.READY);
            await().atMost(EngineFixture.TIMEOUT).ignoreExceptions().until(() -> {
                proxy.silenceForEver(Integer.parseInt(EngineFixture.query(stack, clientPortQuery)));
                return true;
            });
            fixture.awaitState(Health.State.WAITING);
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('into.silence')");
            stack.reader().awaitCount(1, RESTART_TIMEOUT, fixture.topics.rawEvents());
            fixture.awaitState(Health.State.READY);
            assertThat(fixture.registry
                            .get("tailrace.engine.restarts")
                            .counter()
                            .count())
                    .isPositive();
        }
    }

    @Test
    void reportsHeartbeatErrorWithoutEndingRun() {
        Harness harness = new Harness();
        harness.heartbeatError = "permission denied for function pg_logical_emit_message";
        assertThat(harness.checkFor(Duration.ofHours(1), sample(true, true, true)))
                .isEmpty();
        assertThat(harness.state.health().detail())
                .contains("heartbeats cannot be written: permission denied for function");
        harness.heartbeatError = "";
        assertThat(harness.check(new StreamSample(Duration.ZERO, Duration.ZERO, true, Optional.empty())))
                .isEmpty();
        assertThat(harness.state.health().detail()).doesNotContain("cannot be written");
    }

    @Test
    void reportsStallOnlyIfWalsenderIsIdleOrGone() {
        Duration hour = Duration.ofHours(1);
        assertThat(new Harness().checkFor(Duration.ofSeconds(30), sample(true, true, true)))
                .as("timeout not reached")
                .isEmpty();
        assertThat(new Harness().checkFor(hour, sample(true, true, true)))
                .as("deaf")
                .hasValueSatisfying(reason -> assertThat(reason).contains("the walsender waits"));
        assertThat(new Harness().checkFor(hour, sample(true, true, false)))
                .as("the walsender decodes a large transaction")
                .isEmpty();
        assertThat(new Harness().checkFor(hour, sample(false, true, true)))
                .as("the run resumes within a large transaction")
                .isEmpty();
        assertThat(new Harness().checkFor(hour, sample(false, false, false)))
                .as("no walsender")
                .hasValueSatisfying(reason -> assertThat(reason).contains("the walsender is gone"));
        StreamSample slotUnknown = new StreamSample(hour, hour, true, Optional.empty());
        assertThat(new Harness().checkFor(hour, slotUnknown))
                .as("slot state unknown")
                .isEmpty();
        Harness busy = new Harness();
        assertThat(busy.checkFor(Duration.ofSeconds(29), sample(true, true, true)))
                .isEmpty();
        assertThat(busy.check(sample(true, true, false)))
                .as("activity resets the timer")
                .isEmpty();
        assertThat(busy.checkFor(Duration.ofSeconds(29), sample(true, true, true)))
                .isEmpty();
    }

    private static StreamSample sample(boolean received, boolean active, boolean idle) {
        return new StreamSample(
                Duration.ofHours(1),
                Duration.ofHours(1),
                received,
                Optional.of(new SlotStats(
                        0, 0, 0, Optional.empty(), "reserved", active, idle, Optional.empty(), Duration.ZERO)));
    }

    private static final class Harness {

        private final CaptureProgress progress = new CaptureProgress(Clock.systemUTC(), Optional::empty);
        private final EngineState state;
        private final StallDetector detector;
        private String heartbeatError = "";
        private long nanos;

        Harness() {
            state = new EngineState(
                    "slot",
                    EngineFixture.config("app", "app", 1, "nowhere:9092").engine(),
                    progress,
                    EngineState.MIN_STALL_TIMEOUT);
            state.transitionTo(Health.State.READY, "");
            detector = new StallDetector("slot", Duration.ofSeconds(15), this::write, state);
        }

        private void write() throws SQLException {
            if (!heartbeatError.isEmpty()) {
                throw new SQLException(heartbeatError);
            }
        }

        Optional<String> check(StreamSample sample) {
            nanos += Duration.ofSeconds(1).toNanos();
            return detector.check(sample, nanos);
        }

        Optional<String> checkFor(Duration time, StreamSample sample) {
            Optional<String> end = Optional.empty();
            for (int second = 0; second < time.toSeconds() && end.isEmpty(); second++) {
                end = check(sample);
            }
            return end;
        }
    }
}
