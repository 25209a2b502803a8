package io.tailrace.proof.verbs;

import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.UsageError;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.cluster.ClusterFault;
import io.tailrace.proof.cluster.ClusterProof;
import io.tailrace.proof.cluster.ClusterSettings;
import java.io.IOException;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code prove cluster} verb, which measures the pause of each fault and checks every row. */
@Command(
        name = "cluster",
        description = {
            "Kill and restart three brokers and two of each part in turn, and print how long each fault pauses a key.",
            "Uses its own PostgreSQL, three brokers with Kafka's default timeouts, and six `tailrace run` processes with"
                    + " Tailrace's defaults. A victim stays down until rows flow without it. Needs about 3 GB of memory.",
            "A pause is the longest time in seconds from a commit to the consumer or handler. \"warnings while healthy\""
                    + " counts what the parts logged at their start, under load and at planned restarts of a part.",
            "Exits with 0 only if every event, command and subscription effect arrived once and in key order, and no"
                    + " row used an attempt. Pauses and warnings are only reported."
        },
        footer = {
            "  tailrace prove cluster",
            "  tailrace prove cluster --fault kill-router,restart-router --rounds 5",
            "  tailrace prove cluster --rate 200 -o json | jq .pauses"
        })
final class ProveClusterVerb extends AbstractProofVerb {

    @Option(
            names = "--fault",
            paramLabel = "<what>",
            split = ",",
            description = {
                "Faults, in order (default: all kills and restarts). Each takes about half a minute.",
                "${COMPLETION-CANDIDATES}.",
                "kill is SIGKILL, restart SIGTERM and freeze SIGSTOP."
            })
    private List<ClusterFault> faults = List.of();

    @Option(
            names = "--rounds",
            paramLabel = "<number>",
            defaultValue = "1",
            description = "How often each fault is injected (default: 1).")
    private int rounds;

    @Option(
            names = "--rate",
            paramLabel = "<number>",
            defaultValue = "10",
            description = "Transactions a second, each with an event and a command (default: 10).")
    private int rate;

    @Override
    public Integer call() throws IOException, SQLException {
        // By name, because that class is not public.
        ClusterSettings settings = UsageError.ifInvalid(() -> new ClusterSettings(
                faults.isEmpty() ? ClusterFault.defaults() : faults, rounds, rate, seed(), "io.tailrace.cli.Tailrace"));
        return prove((directory, progress, cancelled) -> {
            ProofResult result = ClusterProof.run(settings, directory, progress, cancelled);
            Map<String, Object> fields = new LinkedHashMap<>(result.json());
            if (!output.isJson() && fields.remove(ClusterProof.PAUSES) instanceof List<?> pauses) {
                printPauses(pauses);
            }
            return new PrintableResult(
                    fields,
                    result.isProved(),
                    "Right: every row arrived once and in order, and no fault used up an attempt.",
                    result.findings());
        });
    }

    private void printPauses(List<?> pauses) {
        output.printList(pauses.stream().map(pause -> toRow((Map<?, ?>) pause)).toList(), "No pause was measured.");
        output.out().println();
    }

    private static ResultPrinter.OutputRow toRow(Map<?, ?> pause) {
        ResultPrinter.OutputRow row = new ResultPrinter.OutputRow();
        pause.forEach(
                (column, value) -> row.with(String.valueOf(column), value instanceof Double ? value + " s" : value));
        return row;
    }
}
