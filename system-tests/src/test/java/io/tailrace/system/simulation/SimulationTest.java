package io.tailrace.system.simulation;

import static org.assertj.core.api.Assertions.fail;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs generated fault scenarios and checks the delivery guarantees. {@code -Dsimulation.seed=N} sets the first seed. */
@RealParts
class SimulationTest {

    private static final int HISTORIES = Integer.getInteger("simulation.histories", 1_000);

    private static final Duration TIME = Duration.parse(System.getProperty("simulation.time", "PT1M"));

    /** Deterministic: every build runs the same scenarios. */
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @Tag("ci")
    void fixedSeedsViolateNoGuarantee(Stack stack) throws Exception {
        long first = Long.getLong("simulation.seed", 1);
        try (Player player = new Player(stack.jdbcUrl(), stack.database())) {
            for (int i = 0; i < HISTORIES; i++) {
                play(player, first + i);
            }
        }
    }

    @Test
    @Tag("long")
    @Timeout(value = 30, unit = TimeUnit.DAYS)
    void randomSeedsViolateNoGuarantee(Stack stack) throws Exception {
        long seed = Long.getLong("simulation.seed", new SplittableRandom().nextLong(Long.MAX_VALUE / 2));
        try (Player player = new Player(stack.jdbcUrl(), stack.database())) {
            long end = System.nanoTime() + TIME.toNanos();
            do {
                play(player, seed++);
            } while (System.nanoTime() - end < 0);
        }
    }

    private static void play(Player player, long seed) throws SQLException {
        History history = Histories.of(seed);
        Violation broken;
        try {
            broken = player.play(history);
        } catch (SQLException | RuntimeException unexpected) {
            throw new AssertionError("-Dsimulation.seed=%d:%n%s".formatted(seed, history), unexpected);
        }
        if (broken != null) {
            History shortest = player.shortest(history, broken.promise());
            fail("-Dsimulation.seed=%d: %s%nShortest failing scenario:%n%s", seed, broken.getMessage(), shortest);
        }
    }
}
