package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cli.topics.Growth;
import io.tailrace.contract.Health;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.swarm.SwarmContracts;
import io.tailrace.proof.swarm.SwarmDowntime;
import io.tailrace.proof.swarm.SwarmRounds;
import io.tailrace.router.OutboxRouter;
import io.tailrace.testkit.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the command proof's swarm, and doubles the partitions in each of its first two rounds. It is not part of that
 * proof, whose module cannot know the command line's. {@code -Dtailrace.rounds=N} sets its length.
 */
@Tag("servers")
@Tag("long")
class GrowingSwarmTest {

    /** A whole growth reports at least this many steps. */
    private static final int STEPS = 13;

    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void everyRowGetsWhatItIsOwed(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        long seed = TestSeed.get();
        ProofResult verdict = new ProofResult(seed);
        Consumer<String> progress = System.out::println;
        try (Testbed testbed = new Testbed(directory, progress, () -> false);
                GrowingParts parts = new GrowingParts(testbed, new Random(seed))) {
            int first = testbed.childSettings().partitions();
            SwarmRounds rounds = new SwarmRounds(testbed, seed, parts::requireAlive);
            rounds.add(parts);
            rounds.add(parts);
            rounds.run(Integer.getInteger("tailrace.rounds", 4), verdict);
            testbed.log(verdict.json().toString());

            assertThat(verdict.isProved()).as(verdict.findings().toString()).isTrue();
            assertThat(testbed.childSettings().partitions()).isEqualTo(4 * first);
        }
    }

    /** The engine and the router. The router keeps its state directory. */
    private static final class GrowingParts implements SwarmDowntime, AutoCloseable {

        private final Testbed testbed;
        private final Random random;
        private final Path contracts;
        private ProofProcess engine;
        private OutboxRouter router;

        GrowingParts(Testbed testbed, Random random) throws IOException {
            this.testbed = testbed;
            this.random = random;
            this.contracts = SwarmContracts.writeTo(testbed.directory.resolve("contracts"));
            this.engine = testbed.startEngine();
            this.router = startRouter();
        }

        private OutboxRouter startRouter() {
            OutboxRouter started = new OutboxRouter(
                    ExecutorChildSettings.routerConfig(
                            testbed.childSettings(), testbed.directory.resolve("router"), contracts),
                    new SimpleMeterRegistry(),
                    Clock.systemUTC());
            started.start();
            return started;
        }

        void requireAlive() {
            engine.requireAlive();
            Health health = router.health();
            assertThat(health.state()).as(health.detail()).isNotEqualTo(Health.State.FAILED);
        }

        @Override
        public void stopParts() throws SQLException {
            String now = testbed.sql
                    .list("SELECT pg_current_wal_lsn()", row -> row.getString(1))
                    .get(0);
            String unpublished =
                    "SELECT count(*) FROM pg_replication_slots WHERE confirmed_flush_lsn < '%s'".formatted(now);
            testbed.requireInTime(testbed.awaitZero(unpublished, this::requireAlive), "The engine did not catch up");
            engine.kill();
            try (Growth dryRun = growth(Integer.MAX_VALUE)) {
                testbed.requireInTime(
                        Wait.until(
                                testbed.timeout,
                                200,
                                () -> dryRun.obstacles().stream()
                                        .noneMatch(obstacle -> obstacle.startsWith("The routers have not read"))),
                        "The router did not catch up");
            }
            router.close();
        }

        @Override
        public void changeAndStartParts() throws SQLException {
            try (Growth interrupted = growth(1 + random.nextInt(STEPS))) {
                interrupted.run();
            } catch (Killed expected) {
                testbed.log("Interrupted the growth");
                try (Growth repeated = growth(Integer.MAX_VALUE)) {
                    repeated.run();
                }
            }
            testbed.setPartitions(nextCount());
            engine = testbed.startEngine();
            router = startRouter();
        }

        private int nextCount() {
            return 2 * testbed.childSettings().partitions();
        }

        /** @param lastStep the number of the step at whose start, or soon after it, the run is killed */
        private Growth growth(int lastStep) {
            Growth.Listener killer = new Growth.Listener() {
                private int steps;

                @Override
                public void onStep(String message) {
                    testbed.log("Growing to %d: %s".formatted(nextCount(), message));
                    steps++;
                    onBatch(0);
                }

                @Override
                public void onBatch(long records) {
                    if (steps > lastStep || (steps == lastStep && random.nextBoolean())) {
                        throw new Killed();
                    }
                }
            };
            return new Growth(testbed.admin, testbed.childSettings().config(), nextCount(), Clock.systemUTC(), killer);
        }

        @Override
        public void close() {
            router.close();
        }
    }
}
