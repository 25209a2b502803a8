package io.tailrace.proof;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.EngineProofSettings.Phase;
import io.tailrace.proof.load.WorkloadKind;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the engine's crash test can fail, by running it on unmodified Debezium. */
@Tag("long")
@Tag("servers")
class StockResumeTest {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    /** Kafka has acknowledged a batch, and the engine dies before its offset is stored. */
    @Test
    void detectsRowsDoubledByStockDebezium() throws Exception {
        ProofResult verdict = EngineProofTest.run(
                directory,
                ResumeMode.STOCK,
                WorkloadKind.COPY,
                List.of(new Phase(Fault.ENGINE, 6, EnumSet.of(KillPoint.AFTER_COMMIT))));
        assertThat(verdict.isClean()).isFalse();
        assertThat((Long) verdict.json().get("duplicated")).isPositive();
        assertThat((Long) verdict.json().get("verifyDoubled")).isPositive();
        assertThat(verdict.findings()).anyMatch(example -> example.startsWith("doubled"));
    }
}
