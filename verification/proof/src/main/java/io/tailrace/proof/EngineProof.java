package io.tailrace.proof;

import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.proof.capture.CaptureAudit;
import io.tailrace.proof.capture.CaptureCounts;
import io.tailrace.proof.load.EngineWorkload;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.WriterPool;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Crash test of the engine: injects faults while writers commit, then compares the tables with the raw topics. */
public final class EngineProof {

    private static final int LOG_INTERVAL_SECONDS = 5;

    private final EngineProofSettings settings;
    private final Testbed testbed;
    private final EnumCounts<KillPoint> kills = new EnumCounts<>(KillPoint.class);
    private double nextLogSeconds;

    private EngineProof(EngineProofSettings settings, Testbed testbed) {
        this.settings = settings;
        this.testbed = testbed;
    }

    /** @throws ProofAbortedException if a wait times out or the run is cancelled */
    public static ProofResult run(
            EngineProofSettings settings, Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed testbed = new Testbed(directory, progress, cancelled);
                WriterPool writers = new WriterPool(testbed.sql, settings.seed())) {
            return new EngineProof(settings, testbed).run(writers);
        }
    }

    private ProofResult run(WriterPool writers) throws SQLException {
        EngineFaults faults = new EngineFaults(settings, testbed, writers);
        faults.archiveClasses();
        EnumCounts<?> statementCounts = EngineWorkload.start(testbed.sql, writers, settings.workload());
        for (EngineProofSettings.Phase phase : settings.phases()) {
            faults.inject(phase, (point, number) -> recordKill(phase, point, number));
        }
        writers.finish();
        testbed.print("Writers stopped; a final engine publishes the remaining rows, then all rows are counted");
        Results results = count(faults);
        CaptureCounts counts = results.counts();
        ProofResult verdict = new ProofResult(settings.seed(), kills);
        verdict.put("rowsCommitted", counts.committed());
        verdict.put("rowsRead", counts.read());
        verdict.addViolations("missing", counts.missing());
        verdict.addViolations("duplicated", counts.duplicated());
        verdict.addViolations("orderViolations", counts.orderViolations());
        verdict.addViolations("phantoms", counts.phantoms());
        verdict.addExamples(counts.examples());
        verdict.addVerification(results.verified(), Set.of());
        Stream<String> faultNames = settings.phases().stream().map(phase -> EnumCounts.key(phase.fault()));
        verdict.put("fault", faultNames.collect(Collectors.joining("+")));
        verdict.put("resume", EnumCounts.key(settings.resume()));
        verdict.put("workload", EnumCounts.key(settings.workload()));
        verdict.put("wrote", statementCounts.byKey());
        verdict.put("engineHalts", faults.selfHalts());
        verdict.put("postgres", testbed.sql.texts("SHOW server_version").getFirst());
        verdict.put("elapsedSeconds", testbed.elapsedSeconds());
        return verdict;
    }

    private void recordKill(EngineProofSettings.Phase phase, KillPoint point, int number) {
        kills.add(point);
        if (number == phase.kills() || testbed.elapsedSeconds() > nextLogSeconds) {
            nextLogSeconds = testbed.elapsedSeconds() + LOG_INTERVAL_SECONDS;
            testbed.log("%s: %d of %d, the last one at %s"
                    .formatted(EnumCounts.key(phase.fault()), number, phase.kills(), EnumCounts.key(point)));
        }
        testbed.requireNotCancelled(kills.total(), settings.kills());
    }

    private record Results(CaptureCounts counts, VerifyReport verified) {}

    private Results count(EngineFaults faults) throws SQLException {
        Topics topics = testbed.config.topicNames();
        try (TopicScan scan = testbed.scan(List.of(topics.rawEvents(), topics.rawCommands()))) {
            CaptureAudit reader = new CaptureAudit(testbed.sql, scan);
            ProofProcess engine = faults.startEngine();
            testbed.requireInTime(
                    reader.readToMarker(0, testbed.timeout), "the first end-of-test marker row did not reach Kafka");
            // That row's transaction may still be open in other partitions. The next one begins only after it.
            testbed.requireInTime(
                    reader.readToMarker(1, testbed.timeout), "the second end-of-test marker row did not reach Kafka");
            // The engine must still run, to show that it has passed every row.
            VerifyReport verified = testbed.verify(testbed.config.router().routes());
            engine.kill();
            return new Results(reader.readToEnd(), verified);
        }
    }
}
