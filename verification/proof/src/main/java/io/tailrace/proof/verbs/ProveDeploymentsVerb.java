package io.tailrace.proof.verbs;

import io.tailrace.cli.output.UsageError;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.deployments.DeploymentsProof;
import java.io.IOException;
import java.sql.SQLException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code prove deployments} verb, which deploys releases under load and checks every event. */
@Command(
        name = "deployments",
        description = {
            "Deploy, abort and roll back releases under load, then compare the events with the handlers' effects.",
            "Uses its own PostgreSQL and Kafka, and two routers and two executors with Tailrace's defaults. The releases"
                    + " add, remove and move handlers, add and rename subscriptions, and change routes. The operator"
                    + " runs only the commands that `tailrace status` or a refusal prints.",
            "Exits with 0 only if each handler had each event of its time once and in key order, apart from the order of"
                    + " replayed events, and each event took a route of its time."
        },
        footer = {"  tailrace prove deployments", "  tailrace prove deployments --seed 1 --seeds 10"})
final class ProveDeploymentsVerb extends AbstractProofVerb {

    @Option(
            names = "--releases",
            paramLabel = "<number>",
            defaultValue = "6",
            description = "Releases of each seed (default: 6, which has each kind of change once).")
    private int releases;

    @Option(
            names = "--seeds",
            paramLabel = "<number>",
            defaultValue = "1",
            description = "How many consecutive seeds run, beginning with --seed (default: 1).")
    private int seeds;

    @Option(
            names = "--parallel",
            paramLabel = "<number>",
            defaultValue = "2",
            description = "How many seeds run at a time (default: 2). Allow a core for each.")
    private int parallel;

    @Override
    public Integer call() throws IOException, SQLException {
        DeploymentsProof proof = UsageError.ifInvalid(() -> new DeploymentsProof(seed(), seeds, releases, parallel));
        return prove((directory, progress, cancelled) -> {
            ProofResult result = proof.run(directory, progress, cancelled);
            return new PrintableResult(
                    result.json(),
                    result.isProved(),
                    "Right: each handler had each event of its time once and in order, and each event took its route.",
                    result.findings());
        });
    }
}
