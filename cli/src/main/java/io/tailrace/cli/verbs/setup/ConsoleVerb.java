package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.cli.verbs.Verb;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code console} verb, which serves the web console. It does not probe the servers, because operators need it most
 * during an outage.
 */
@Command(
        name = "console",
        description = {
            "Serve the web console, until Ctrl-C or SIGTERM.",
            "Without console.users, the printed address has a random token that logs you in."
        },
        footer = "  tailrace console --config tailrace.yml")
public final class ConsoleVerb extends Verb {
    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Override
    public Integer call() throws InterruptedException {
        try (GracefulShutdown shutdown = GracefulShutdown.install();
                RunningConsole console = RunningConsole.start(config.read())) {
            out().println(console.url());
            out().flush();
            shutdown.awaitRequest();
            return ExitCodes.OK;
        }
    }
}
