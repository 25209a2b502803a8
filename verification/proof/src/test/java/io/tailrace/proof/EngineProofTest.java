package io.tailrace.proof;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.EngineProofSettings.Phase;
import io.tailrace.proof.load.WorkloadKind;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A short run of the engine's crash test with every fault. {@link StockResumeTest} is its control. */
@Tag("servers")
class EngineProofTest {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    @Tag("ci")
    void noFaultLosesOrDuplicatesRows() throws Exception {
        ProofResult verdict = run(
                directory,
                ResumeMode.TAILRACE,
                WorkloadKind.MIXED,
                List.of(
                        new Phase(Fault.ENGINE, Integer.getInteger("tailrace.kills", 12)),
                        new Phase(Fault.POSTGRES, 2),
                        new Phase(Fault.BROKER, 2),
                        new Phase(Fault.ZOMBIE, 2)));
        assertThat(verdict.isClean()).as(verdict.findings().toString()).isTrue();
        assertThat((Long) verdict.json().get("rowsRead"))
                .isEqualTo(verdict.json().get("rowsCommitted"))
                .isGreaterThan(6_000);
        // Points are drawn equally often, but an engine may finish its search before the kill.
        assertThat(counts(verdict, "killsByPoint"))
                .containsOnlyKeys(
                        "beforeSend", "betweenSendAndCommit", "afterCommit", "beforeFlush", "searching", "random")
                .allSatisfy((point, hits) ->
                        assertThat(hits).as(point).isGreaterThanOrEqualTo(point.equals("searching") ? 1 : 2));
        assertThat(counts(verdict, "wrote"))
                .containsOnlyKeys(
                        "commits",
                        "rollbacks",
                        "twoPhaseCommits",
                        "savepointsRolledBack",
                        "inserts",
                        "multiRowInserts",
                        "copies",
                        "copiesOf10000",
                        "messages",
                        "eventsEmitted",
                        "commands",
                        "cancellations",
                        "lostConnections")
                .allSatisfy(
                        (operation, count) -> assertThat(count).as(operation).isPositive());
    }

    static ProofResult run(Path directory, ResumeMode resume, WorkloadKind workload, List<Phase> phases)
            throws Exception {
        long seed = Long.getLong("tailrace.seed", 1);
        EngineProofSettings settings = new EngineProofSettings(phases, seed, workload, resume);
        ProofResult verdict = EngineProof.run(settings, directory, System.out::println, () -> false);
        System.out.println(verdict.json());
        return verdict;
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Long> counts(ProofResult verdict, String key) {
        return (Map<String, Long>) Objects.requireNonNull(verdict.json().get(key));
    }
}
