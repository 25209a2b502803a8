package io.tailrace.cli.demo;

import io.tailrace.cli.output.Called;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Logging;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.runtime.Lifetime;
import io.tailrace.cli.verbs.Verb;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code demo}: the whole main job on a scripted shop, counted from outside. */
@Command(
        name = "demo",
        description = {
            "Play a small shop through everything, on a PostgreSQL and a Kafka of its own.",
            "Orders in transactions, some rolled back; events and commands, retries, two poisoned rows, their replay. Then what was",
            "committed is counted from outside against what arrived. Ends with 0 only if nothing is missing, duplicated or out of order."
        },
        footer = {"  tailrace demo --once", "  tailrace demo --once -o json | jq .eventsMissing"})
public final class DemoVerb extends Verb.WithOutput {

    @Option(names = "--once", description = "Play once and end.")
    private boolean once;

    @Override
    public Integer call() throws IOException, SQLException, InterruptedException {
        if (!once) {
            throw new UsageError(
                    "the demo plays once: say --once (for a stack that keeps running: " + Called.name() + " dev)");
        }
        PrintWriter err = err();
        Path log = Files.createTempFile("tailrace-demo-", ".log");
        Logging.to(log);
        try (Lifetime lifetime = Lifetime.begin()) {
            Demo demo = new Demo(Clock.systemUTC(), err::println, lifetime);
            Summary summary = demo.run();
            print(summary);
            if (summary.isRight()) {
                Files.deleteIfExists(log);
                return Exit.DONE;
            }
            err.println("Not right:");
            summary.wrong().forEach(wrong -> err.println("  " + wrong));
        } catch (Demo.Stuck stuck) {
            err.println("The demo " + stuck.getMessage());
        }
        err.println("The log of all parts: " + log);
        return Exit.FAILED;
    }

    private void print(Summary summary) {
        if (output.isJson()) {
            Map<String, Object> json = new LinkedHashMap<>(summary.counts());
            json.put("right", summary.isRight());
            output.json(json);
            return;
        }
        Map<String, Number> counts = summary.counts();
        PrintWriter out = out();
        out.println();
        int width = counts.keySet().stream().mapToInt(String::length).max().orElse(0);
        counts.forEach((name, count) -> out.println(("%-" + (width + 2) + "s%8s").formatted(name, count)));
        out.println();
        out.println(
                summary.isRight()
                        ? "Right: every committed row arrived once and in order, and nothing else did."
                        : "NOT RIGHT.");
    }
}
