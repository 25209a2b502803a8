package io.tailrace.system;

import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.system.VerifiedPipeline.SOLD;
import static io.tailrace.system.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the verification that upkeep runs, through its metrics. */
@RealParts
class VerifyUpkeepTest {

    @Test
    @Tag("ci")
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
            MeterRegistry second = new SimpleMeterRegistry();
            try (Upkeep upkeep = upkeep(pipeline.parts.config(), second, Duration.ofHours(2))) {
                upkeep.start();
                await().atMost(TIMEOUT)
                        .until(() -> second.get("tailrace.upkeep.verify.pass")
                                        .timer()
                                        .count()
                                > 0);
                assertThat(missing(second)).isEqualTo(2);
                assertThat(second.get("tailrace.upkeep.unverified.seconds")
                                .counter()
                                .count())
                        .isGreaterThan(3600);

                pipeline.mend(pipeline.expectWrong("missing events", ids));
                await().atMost(TIMEOUT).until(() -> missing(second) == 0);
            }
        }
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
