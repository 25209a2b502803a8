package io.tailrace.system.operations;

import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.operations.verify.Verdict.WAITING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyRecords.Alarm;
import io.tailrace.operations.verify.VerifyRecords.Cursor;
import io.tailrace.operations.verify.VerifyRecords.State;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.system.fixture.PipelineStage;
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
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the verification that upkeep runs, through its metrics. */
@RealParts
class VerifyUpkeepTest {

    @Test
    @Tag("long")
    void reportsLossAcrossRestartUntilItIsMended(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings.with("verify.every", "1s"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            List<UUID> ids = pipeline.app.insertEvents(SOLD, "order-1", 1, 2);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));
            MeterRegistry first = new SimpleMeterRegistry();
            try (Upkeep upkeep = upkeep(pipeline.parts.config(), first, Duration.ZERO)) {
                upkeep.start();
                await().atMost(TIMEOUT)
                        .until(() ->
                                first.get("tailrace.upkeep.verify.pass").timer().count() > 0);
                assertThat(missing(first)).isZero();
                pipeline.deleteRecords(pipeline.sales);
                long passes = await().atMost(TIMEOUT)
                        .until(
                                () -> missing(first) == 2
                                        ? first.get("tailrace.upkeep.verify.pass")
                                                .timer()
                                                .count()
                                        : -1,
                                count -> count >= 0);
                // The gauge is set before the alarm is stored.
                await().atMost(TIMEOUT)
                        .until(() ->
                                first.get("tailrace.upkeep.verify.pass").timer().count() > passes);
            }

            // By this instance's clock the rows are too old for its window, so only the stored alarm tells of them.
            Cursor ahead = new Cursor(Instant.now().plus(Duration.ofHours(2)), false);
            new VerifyRecords(pipeline.parts.config())
                    .write(new State(Optional.of(ahead), Optional.empty(), Optional.empty()));
            MeterRegistry second = new SimpleMeterRegistry();
            try (Upkeep upkeep = upkeep(pipeline.parts.config(), second, Duration.ofHours(2))) {
                upkeep.start();
                await().atMost(TIMEOUT)
                        .until(() -> second.get("tailrace.upkeep.verify.pass")
                                        .timer()
                                        .count()
                                > 0);
                assertThat(missing(second)).isEqualTo(2);

                pipeline.mend(pipeline.expectWrong("missing events", ids));
                pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));
                pipeline.parts.run("verify");
                await().atMost(TIMEOUT).until(() -> missing(second) == 0);
            }
        }
    }

    @Test
    @Tag("long")
    void keepsBacklogAndAlarmUntilTheirRowsAreJudged(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings.with("verify.every", "1s"))) {
            VerifyRecords records = new VerifyRecords(pipeline.parts.config());
            pipeline.parts.start(PipelineStage.ENGINE);
            Instant before = Instant.now().minusSeconds(1);
            pipeline.app.insertEvents(SOLD, "order-1", 1, 2);
            pipeline.awaitClean(Topics.EVENTS, Map.of(WAITING, 2L));
            Alarm alarm = new Alarm(before, Instant.now(), 2, 0, Set.of(Topics.EVENTS));
            // Another test may have restarted the broker, which the first pass takes for an outage.
            runPasses(pipeline, 1);
            records.write(new State(Optional.of(new Cursor(before, false)), Optional.of(alarm), Optional.empty()));

            assertThat(pipeline.parts.run("verify")).contains("not checked to the end: 2 rows.");
            assertThat(records.read().alarm()).contains(alarm);

            // The router is down, so the rows hold the cursor until they are too old for a pass.
            try (Upkeep upkeep = upkeep(pipeline.parts.config(), new SimpleMeterRegistry(), Duration.ofMinutes(3))) {
                upkeep.start();
                await().atMost(TIMEOUT)
                        .until(() -> records.read().cursor().orElseThrow().isHeld());
            }
            assertThat(records.read().backlog()).isEmpty();
            Duration later = Duration.ofHours(2);
            MeterRegistry registry = new SimpleMeterRegistry();
            try (Upkeep upkeep = upkeep(pipeline.parts.config(), registry, later)) {
                upkeep.start();
                Timer passes = registry.get("tailrace.upkeep.verify.pass").timer();
                await().atMost(TIMEOUT).until(() -> passes.count() > 1);
                double passSeconds = passes.totalTime(TimeUnit.SECONDS);
                assertThat(registry.get("tailrace.upkeep.verify.age").gauge().value())
                        .isGreaterThan(passSeconds);
                assertThat(registry.get("tailrace.upkeep.unverified.seconds")
                                .counter()
                                .count())
                        .isGreaterThan(3600);
            }
            TimeWindow backlog = records.read().backlog().orElseThrow();
            assertThat(records.endIfCovered(backlog, pipeline.report(backlog.since(), later), false))
                    .isFalse();

            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));
            VerifyReport report = pipeline.report(Instant.EPOCH, later);
            assertThat(records.endIfCovered(backlog, report, false)).isTrue();
            assertThat(records.endIfMended(alarm, report, false)).isTrue();
            assertThat(records.read().backlog()).isEmpty();
            assertThat(records.read().alarm()).isEmpty();

            Alarm purged = new Alarm(Instant.EPOCH, alarm.until(), 1, 0, alarm.channels());
            Alarm elsewhere = new Alarm(before, alarm.until(), 1, 0, Set.of("billing"));
            for (Alarm unjudged : List.of(purged, elsewhere)) {
                assertThat(records.endIfMended(unjudged, report, false)).isFalse();
                assertThat(records.endIfMended(unjudged, report, true)).isTrue();
            }
        }
    }

    /** The passes take only the newest record or two, so none of them would see the loss. */
    @Test
    @Tag("long")
    void verifiesTheWholeTimeInWhichAPartitionLackedItsLeader(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack, settings -> settings.with("verify.every", "1s").with("verify.max-records", "2"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvents(SOLD, "order-1", 1, 20);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 20L));
            pipeline.parts.stop(PipelineStage.ENGINE);
            pipeline.parts.stop(PipelineStage.ROUTER);
            runPasses(pipeline, 2);
            pipeline.deleteRecords(pipeline.sales);
            State sampled = runPasses(pipeline, 1);
            assertThat(sampled.alarm()).isEmpty();
            assertThat(sampled.lastPass().orElseThrow().percent()).isLessThan(100);

            stack.kafka().stop();
            stack.kafka().start();
            await().atMost(TIMEOUT).until(() -> pipeline.report().findings().size() == 20);

            State state = runPasses(pipeline, 2);
            assertThat(state.alarm().map(Alarm::missing)).contains(20L);
            assertThat(state.backlog()).isEmpty();
        }
    }

    private static State runPasses(VerifiedPipeline pipeline, int passes) {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (Upkeep upkeep = upkeep(pipeline.parts.config(), registry, Duration.ZERO)) {
            upkeep.start();
            await().atMost(TIMEOUT)
                    .until(() ->
                            registry.get("tailrace.upkeep.verify.pass").timer().count() >= passes);
        }
        return new VerifyRecords(pipeline.parts.config()).read();
    }

    private static Upkeep upkeep(TailraceConfig config, MeterRegistry registry, Duration clockAhead) {
        Duration never = Duration.ofDays(1);
        Rhythm rhythm = new Rhythm(Duration.ZERO, Duration.ofSeconds(1), never, never, never);
        return new Upkeep(config, rhythm, registry, Clock.offset(Clock.systemUTC(), clockAhead));
    }

    private static double missing(MeterRegistry registry) {
        return registry.get("tailrace.upkeep.wrong.rows")
                .tag("verdict", "missing")
                .gauge()
                .value();
    }
}
