package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.cluster.ClusterFault;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.TestSeed;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code prove cluster} as a process. Pauses and warnings depend on the machine, so only counts are asserted. */
@Tag("servers")
class ProveClusterTest {

    @Test
    @Tag("long")
    void rowsSurviveDeathOfRouterAndController() {
        prove(List.of(ClusterFault.KILL_ROUTER, ClusterFault.KILL_CONTROLLER));
    }

    @Test
    @Tag("long")
    void rowsSurviveEveryFault() {
        prove(List.of(ClusterFault.values()));
    }

    private static void prove(List<ClusterFault> faults) {
        String names = faults.stream().map(String::valueOf).collect(Collectors.joining(","));
        try (ChildJvm proof = ChildJvm.of("io.tailrace.cli.Tailrace")
                .arguments("prove", "cluster", "--fault", names, "--seed", Long.toString(TestSeed.get()))
                .start()) {
            int exitCode = proof.awaitExit(Duration.ofMinutes(10 + 2L * faults.size()));
            String printed = String.join("\n", proof.output());
            System.out.println(printed);

            assertThat(exitCode).as(printed).isZero();
            proof.awaitLine("Right: ", Duration.ofMinutes(1));
            assertThat(String.join("\n", proof.output()))
                    .containsPattern("(?m)^committed +[1-9]")
                    .containsPattern(
                            "(?m)^missing +0\nduplicated +0\norder violations +0\nattempts burned by outage +0$");
            for (ClusterFault fault : faults) {
                assertThat(proof.output()).anyMatch(line -> line.startsWith(fault + ", return "));
            }
        }
    }
}
