package io.tailrace.cli.demo;

import io.tailrace.cli.output.CliLogging;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.localservers.ServerPackage;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code demo} verb, which runs a sample shop end to end and tells what became of its rows. */
@Command(
        name = "demo",
        description = {
            "Run a sample shop end to end on an embedded PostgreSQL and Kafka.",
            "Shows transactions, rollbacks, events, commands, a schedule, retries, two dead letters and their replay.",
            "Then compares committed rows with delivered rows, and verifies them. Exits with 0 only if none is missing,",
            "duplicated or out of order."
        },
        footer = {"  tailrace demo --once", "  tailrace demo --once -o json | jq .eventsMissing"})
public final class DemoVerb extends Verb.WithOutput {

    @Option(names = "--once", description = "Exit instead of serving the web console until Ctrl-C.")
    private boolean once;

    @Mixin
    private final DemoPorts ports = new DemoPorts();

    @Override
    public Integer call() throws IOException, SQLException, InterruptedException {
        ports.requireValid();
        ServerPackage.requireInstalled();
        PrintWriter err = err();
        Path log = Files.createTempFile("tailrace-demo-", ".log");
        CliLogging.redirectTo(log);
        try (GracefulShutdown shutdown = GracefulShutdown.install()) {
            Demo demo = new Demo(Clock.systemUTC(), err::println, shutdown);
            DemoSummary summary = demo.run(ports, once, this::print);
            if (summary.passed()) {
                Files.deleteIfExists(log);
                return ExitCodes.OK;
            }
            err.println("Failed checks:");
            summary.violations().forEach(violation -> err.println("  " + violation));
        } catch (Demo.DemoAbortedException e) {
            err.println(e.getMessage());
        }
        err.println("The log of all parts: " + log);
        return ExitCodes.FAILED;
    }

    private void print(DemoSummary summary) {
        if (output.isJson()) {
            Map<String, Object> json = new LinkedHashMap<>(summary.counts());
            json.put("right", summary.passed());
            output.printJson(json);
            return;
        }
        PrintWriter out = out();
        out.println();
        out.println(summary.story());
        out.println(
                summary.passed()
                        ? "Right: every committed row arrived once and in order, and nothing else did."
                        : "NOT RIGHT.");
        if (summary.passed()) {
            out.println("Clean: verify finds no row missing or doubled.");
        }
    }
}
