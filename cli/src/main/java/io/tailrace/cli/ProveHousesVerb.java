package io.tailrace.cli;

import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code prove houses} outside a checkout. In a checkout the launcher runs it as a build profile. */
@Command(
        name = "houses",
        description = "Run Tailrace on other server versions, with least rights, poolers and TLS. Needs a checkout.",
        mixinStandardHelpOptions = true)
final class ProveHousesVerb implements Callable<Integer> {

    @Parameters(paramLabel = "<house>", description = "Setups of docs/run/houses.md (default: all).")
    private List<String> houses = List.of();

    @Override
    public Integer call() {
        throw new VerbFailed(
                ("this proof needs Maven to fetch its servers. In a checkout, run: ./tailrace prove houses "
                                + String.join(" ", houses))
                        .strip());
    }
}
