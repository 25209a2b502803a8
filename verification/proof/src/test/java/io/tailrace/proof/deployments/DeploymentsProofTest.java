package io.tailrace.proof.deployments;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.ProofResult;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A short run of the proof of deployments: one seed, which has each kind of change once. */
@Tag("servers")
class DeploymentsProofTest {

    /** This seed sets events aside after an aborted canary and a removal, and needs a move and a rename too. */
    private static final long SEED = 147;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    @Tag("ci")
    void noDeploymentSkipsRepeatsOrBlocksEvents() throws Exception {
        ProofResult verdict = new DeploymentsProof(Long.getLong("tailrace.seed", SEED), 1, 6, 1)
                .run(directory, System.out::println, () -> false);
        System.out.println(verdict.json());

        assertThat(verdict.isProved()).as(verdict.findings().toString()).isTrue();
    }
}
