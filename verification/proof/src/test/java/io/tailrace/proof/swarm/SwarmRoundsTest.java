package io.tailrace.proof.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.router.OutboxRouter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the swarm without the rest of the command proof. {@code -Dtailrace.rounds=N} sets its length. */
@Tag("servers")
@Tag("long")
class SwarmRoundsTest {

    @Test
    void everyRowGetsWhatItIsOwed(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        long seed = Long.getLong("tailrace.seed", 2);
        ProofResult verdict = new ProofResult(seed);
        Consumer<String> progress = System.out::println;
        try (Testbed testbed = new Testbed(directory, progress, () -> false)) {
            Path contracts = SwarmContracts.writeTo(directory.resolve("contracts"));
            TailraceConfig config =
                    ExecutorChildSettings.routerConfig(testbed.childSettings(), directory.resolve("router"), contracts);
            ProofProcess engine = testbed.startEngine();
            try (OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC())) {
                router.start();
                new SwarmRounds(testbed, seed, engine::requireAlive)
                        .run(Integer.getInteger("tailrace.rounds", 6), verdict);
                testbed.log(verdict.json().toString());
            }
        }
        assertThat(verdict.isProved()).as(verdict.findings().toString()).isTrue();
        assertThat((Long) verdict.json().get("swarmManagedEffects")).isPositive();
    }
}
