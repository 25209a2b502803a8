package io.tailrace.proof.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.KillSettings;
import io.tailrace.proof.KillSettings.Guarantee;
import io.tailrace.proof.ProofResult;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A short run of the executor's crash test that hits each kill point once. */
@Tag("servers")
class CommandsProofTest {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    @Tag("ci")
    void commandsTakeEffectOnceInOrderAndNotEarly() throws Exception {
        ProofResult verdict = run(Integer.getInteger("tailrace.kills", 8), Guarantee.EXACTLY_ONCE);
        assertThat(verdict.isProved()).as(verdict.findings().toString()).isTrue();
        assertThat((Integer) verdict.json().get("killsInSharedTransactions")).isPositive();
        assertThat((Long) verdict.json().get("swarmManagedEffects")).isPositive();
    }

    /** An effect written over a separate connection is repeated after the executor crashes. */
    @Test
    @Tag("long")
    void detectsDuplicateEffectsOutsideTransaction() throws Exception {
        ProofResult verdict = run(8, Guarantee.AT_LEAST_ONCE);
        assertThat(verdict.isClean()).isFalse();
        assertThat((Long) verdict.json().get("duplicated")).isPositive();
        assertThat((Long) verdict.json().get("missing")).isZero();
        assertThat(verdict.findings()).anyMatch(finding -> finding.contains("doubled"));
    }

    private ProofResult run(int kills, Guarantee guarantee) throws Exception {
        long seed = Long.getLong("tailrace.seed", 1);
        KillSettings settings = new KillSettings(kills, seed, guarantee);
        ProofResult verdict = CommandsProof.run(settings, Duration.ZERO, directory, System.out::println, () -> false);
        System.out.println(verdict.json());
        return verdict;
    }
}
