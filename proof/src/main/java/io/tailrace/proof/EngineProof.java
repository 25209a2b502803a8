package io.tailrace.proof;

import io.tailrace.contract.name.Topics;
import io.tailrace.embedded.harness.TopicScan;
import io.tailrace.proof.count.Counts;
import io.tailrace.proof.count.Witness;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.Workload;
import io.tailrace.proof.load.Writers;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Crash test of the engine: injects faults while writers commit, then compares the tables with the raw topics. */
public final class EngineProof {

    private static final int LOG_INTERVAL_SECONDS = 5;

    private final ProofSettings settings;
    private final Testbed bed;
    private final EnumCounts<KillPoint> kills = new EnumCounts<>(KillPoint.class);
    private double nextLogSeconds;

    private EngineProof(ProofSettings settings, Testbed bed) {
        this.settings = settings;
        this.bed = bed;
    }

    /** @throws ProofStuck if a wait times out or the run is cancelled */
    public static Verdict run(
            ProofSettings settings, Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed bed = new Testbed(directory, settings.patience(), progress, cancelled);
                Writers writers = new Writers(bed.sql, settings.seed())) {
            return new EngineProof(settings, bed).run(writers);
        }
    }

    private Verdict run(Writers writers) throws SQLException {
        EngineFaults faults = new EngineFaults(settings, bed, writers);
        faults.archiveClasses();
        EnumCounts<?> wrote = Workload.start(bed.sql, writers, settings.workload());
        for (ProofSettings.Act act : settings.acts()) {
            faults.inject(act, (point, number) -> record(act, point, number));
        }
        writers.finish();
        bed.print("Writers stopped; a final engine publishes the remaining rows, then all rows are counted");
        Counts counts = count(faults);

        Verdict verdict = new Verdict(settings.seed(), kills);
        verdict.put("rowsCommitted", counts.committed());
        verdict.put("rowsRead", counts.read());
        verdict.violations("missing", counts.missing());
        verdict.violations("duplicated", counts.duplicated());
        verdict.violations("orderViolations", counts.orderViolations());
        verdict.violations("phantoms", counts.phantoms());
        verdict.examples(counts.examples());
        Stream<String> faultNames = settings.acts().stream().map(act -> EnumCounts.key(act.fault()));
        verdict.put("fault", faultNames.collect(Collectors.joining("+")));
        verdict.put("resume", EnumCounts.key(settings.resume()));
        verdict.put("workload", EnumCounts.key(settings.workload()));
        verdict.put("wrote", wrote.byKey());
        verdict.put("engineHalts", faults.halts());
        verdict.put("postgres", bed.sql.texts("SHOW server_version").get(0));
        verdict.put("elapsedSeconds", bed.elapsedSeconds());
        return verdict;
    }

    private void record(ProofSettings.Act act, KillPoint point, int number) {
        kills.add(point);
        if (number == act.kills() || bed.elapsedSeconds() > nextLogSeconds) {
            nextLogSeconds = bed.elapsedSeconds() + LOG_INTERVAL_SECONDS;
            bed.log("%s: %d of %d, the last one at %s"
                    .formatted(EnumCounts.key(act.fault()), number, act.kills(), EnumCounts.key(point)));
        }
        bed.requireNotCancelled(kills.total(), settings.kills());
    }

    private Counts count(EngineFaults faults) throws SQLException {
        Topics topics = bed.config.topicNames();
        try (TopicScan scan = bed.scan(List.of(topics.rawEvents(), topics.rawCommands()))) {
            Witness witness = new Witness(bed.sql, scan);
            Child engine = faults.startEngine();
            bed.require(witness.readToMarker(0, bed.timeout), "the first marker row did not arrive");
            // That row's transaction may still be open in other partitions. The next one begins only after it.
            bed.require(witness.readToMarker(1, bed.timeout), "the second marker row did not arrive");
            engine.kill();
            return witness.readToEnd();
        }
    }
}
