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

/** Checks that the engine's crash test can detect lost rows, by running it on unmodified Debezium. */
@Tag("long")
class StockResumeTest {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    /** A batch ends within the rows of a COPY, its offset is stored, and the engine dies before the next one is sent. */
    @Test
    void detectsRowsLostByStockDebezium() throws Exception {
        ProofResult verdict = EngineProofTest.run(
                directory,
                ResumeMode.STOCK,
                WorkloadKind.COPY,
                List.of(new Phase(Fault.ENGINE, 6, EnumSet.of(KillPoint.BEFORE_SEND))));
        assertThat(verdict.isClean()).isFalse();
        assertThat((Long) verdict.json().get("missing")).isPositive();
        assertThat((Long) verdict.json().get("verifyMissing")).isPositive();
        assertThat(verdict.findings()).anyMatch(example -> example.startsWith("missing"));
    }
}
