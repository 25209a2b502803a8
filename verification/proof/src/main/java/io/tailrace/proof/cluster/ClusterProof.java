package io.tailrace.proof.cluster;

import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.ProofResult;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs the cluster proof: starts the cluster and its load, injects the faults, stops the parts and checks every row.
 *
 * <p>Only the counts of rows and attempts decide the result. Pauses and warnings are reported, because they also depend
 * on how busy the machine is.
 */
public final class ClusterProof {

    /** The key of the result's list of pauses. Each is a map of a fault's name and times in seconds. */
    public static final String PAUSES = "pauses";

    private final ClusterSettings settings;
    private final Cluster cluster;
    private final HealthyWarnings warnings;
    private final ProofResult result;

    private ClusterProof(ClusterSettings settings, Cluster cluster) {
        this.settings = settings;
        this.cluster = cluster;
        this.warnings = new HealthyWarnings(cluster);
        this.result = new ProofResult(settings.seed());
    }

    /** @throws ProofAbortedException if the cluster does not start, or the proof is cancelled */
    public static ProofResult run(
            ClusterSettings settings, Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        progress.accept("Starting PostgreSQL and three brokers; data and logs are in " + directory);
        try (Cluster cluster = new Cluster(directory, settings.commandLine(), progress, cancelled)) {
            return new ClusterProof(settings, cluster).run();
        } catch (Cluster.Stalled e) {
            throw new ProofAbortedException(e.getMessage() + "; the logs are in " + directory);
        }
    }

    private ProofResult run() throws IOException, SQLException {
        result.put("conditions", conditions());
        cluster.startServers();
        cluster.log("starting two engines, two routers and two executors");
        cluster.parts.forEach(PartProcess::start);
        for (PartProcess part : cluster.parts) {
            cluster.await(part.name + " to be ready", part::isReady);
        }
        cluster.log("starting the load: " + conditions());
        List<ClusterLoad.Written> written = runLoad();
        cluster.log("checking every row");
        new ClusterChecker(cluster, written).addTo(result);
        verify();
        result.put("warningsWhileHealthy", warnings.count());
        warnings.examples().forEach(line -> cluster.log("logged while healthy by " + line));
        result.put("seconds", cluster.elapsed().toSeconds());
        return result;
    }

    /** Runs the verb as an operator would. It shares no code with the proof's own checks, and must agree with them. */
    private void verify() {
        cluster.log("running tailrace verify");
        int code = cluster.runVerb("verify", "--since", "6d", "--scan");
        result.addViolations("verifyExitCode", code);
        if (code != 0) {
            result.addExamples(
                    List.of("tailrace verify exited with %s; see %s".formatted(code, cluster.logFile("verify"))));
        }
    }

    /** Returns the committed rows. */
    private List<ClusterLoad.Written> runLoad() throws IOException, SQLException {
        try (KafkaView kafka = new KafkaView(cluster.brokers.bootstrapServers());
                ClusterLoad load = new ClusterLoad(cluster, kafka, settings)) {
            ClusterFaults faults = new ClusterFaults(cluster, kafka, load, warnings, settings.seed());
            faults.measureBaseline();
            try {
                injectAll(faults);
                load.stopWriting();
                load.awaitAll();
                stopParts();
            } catch (Cluster.Stalled e) {
                load.stopWriting();
                result.addGap("The cluster did not recover: " + e.getMessage());
            }
            result.put(PAUSES, faults.pauses().stream().map(Pause::json).toList());
            return load.written();
        }
    }

    private void injectAll(ClusterFaults faults) throws IOException, SQLException {
        int total = settings.rounds() * settings.faults().size();
        for (int i = 0; i < total; i++) {
            if (i == total / 2) {
                faults.changeRoute();
            }
            cluster.log("fault %s of %s".formatted(i + 1, total));
            faults.inject(settings.faults().get(i % settings.faults().size()));
        }
    }

    private void stopParts() throws IOException {
        cluster.log("stopping the parts");
        for (String part : List.of("engine", "router", "executor")) {
            // The standby first, or it would take over.
            List<PartProcess> pair = cluster.instances(part);
            int first = pair.get(1).isStandby() ? 1 : 0;
            for (PartProcess instance : List.of(pair.get(first), pair.get(1 - first))) {
                cluster.stop(instance.release(), instance.name);
            }
        }
        warnings.read(true);
    }

    private String conditions() {
        return "%s events and %s commands a second over %s keys; nine JVMs on %s processors%s"
                .formatted(
                        settings.rate(),
                        settings.rate(),
                        ClusterLoad.KEYS,
                        Runtime.getRuntime().availableProcessors(),
                        Cluster.QUICK_COMPILER_ONLY ? ", tuned for a quick start (only the C1 compiler)" : "");
    }
}
