package io.tailrace.proof.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.KillSettings;
import io.tailrace.proof.KillSettings.Guarantee;
import io.tailrace.proof.ProofResult;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A short run of the router's crash test that hits each kill point once, and retries missed points. */
@Tag("servers")
class RouterProofTest {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    @Tag("ci")
    void noRowIsLostDuplicatedOrReordered() throws Exception {
        ProofResult verdict = run(Integer.getInteger("tailrace.kills", 5), Guarantee.EXACTLY_ONCE);
        assertThat(verdict.isProved()).as(verdict.findings().toString()).isTrue();
    }

    /** One of five kills leaves a transaction open, whose records the next router writes again. */
    @Test
    @Tag("long")
    void detectsDuplicatesWithoutReadCommitted() throws Exception {
        ProofResult verdict = run(5, Guarantee.AT_LEAST_ONCE);
        assertThat(verdict.isClean()).isFalse();
        assertThat((Long) verdict.json().get("duplicated")).isPositive();
        assertThat((Long) verdict.json().get("missing")).isZero();
    }

    private ProofResult run(int kills, Guarantee guarantee) throws Exception {
        long seed = Long.getLong("tailrace.seed", 1);
        KillSettings settings = new KillSettings(kills, seed, guarantee);
        ProofResult verdict = RouterProof.run(settings, directory, System.out::println, () -> false);
        System.out.println(verdict.json());
        return verdict;
    }
}
