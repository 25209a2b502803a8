package io.tailrace.system.simulation;

import static org.assertj.core.api.Assertions.fail;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSeed;
import io.tailrace.testkit.TestSize;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs generated fault scenarios and checks the delivery guarantees. {@code -Dtailrace.seed=N} sets the first seed. */
@RealParts
class SimulationTest {

    private static final int SCENARIO_COUNT = Integer.getInteger("simulation.histories", TestSize.of(1_500, 3_000));

    private static final int FURTHER_COUNT = 1_000;

    /** The further seeds go on for at least this long. Zero by default, so that every machine runs the same seeds. */
    private static final Duration RUN_DURATION = Duration.parse(System.getProperty("simulation.time", "PT0S"));

    /** Deterministic: every build runs the same scenarios. */
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @Tag("ci")
    void fixedSeedsViolateNoGuarantee(Stack stack) throws Exception {
        long first = TestSeed.get();
        try (ScenarioRunner runner = new ScenarioRunner(stack)) {
            for (int i = 0; i < SCENARIO_COUNT; i++) {
                runSeed(runner, first + i);
            }
        }
    }

    @Test
    @Tag("long")
    @Timeout(value = 30, unit = TimeUnit.DAYS)
    void furtherSeedsViolateNoGuarantee(Stack stack) throws Exception {
        long first = TestSeed.get() + SCENARIO_COUNT;
        long seed = first;
        try (ScenarioRunner runner = new ScenarioRunner(stack)) {
            long end = System.nanoTime() + RUN_DURATION.toNanos();
            do {
                runSeed(runner, seed++);
            } while (seed - first < FURTHER_COUNT || System.nanoTime() - end < 0);
        }
        System.out.printf("%d seeds from %d violated no guarantee%n", seed - first, first);
    }

    private static void runSeed(ScenarioRunner runner, long seed) throws SQLException {
        SimulationScenario scenario = ScenarioGenerator.of(seed);
        GuaranteeViolation violation;
        try {
            violation = runner.run(scenario);
        } catch (SQLException | RuntimeException e) {
            throw new AssertionError("-Dtailrace.seed=%d:%n%s".formatted(seed, scenario), e);
        }
        if (violation != null) {
            SimulationScenario shortest = runner.shrink(scenario, violation.guarantee());
            fail("-Dtailrace.seed=%d: %s%nShortest failing scenario:%n%s", seed, violation.getMessage(), shortest);
        }
    }
}
