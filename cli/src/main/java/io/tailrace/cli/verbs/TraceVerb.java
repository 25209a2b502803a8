package io.tailrace.cli.verbs;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.trace.RowTracer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code trace} verb, which prints the delivery history of one event or command. */
@Command(
        name = "trace",
        description = "Show where one event or command has been, and where it is now.",
        footer = "  tailrace trace 0190b7a0-0000-7000-8000-000000000001")
public final class TraceVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Parameters(paramLabel = "<row id>", description = "The id of the event or command.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private String id;

    @Option(names = "--payload", description = "Also print payload, all headers and whole errors, without secrets.")
    private boolean payload;

    @Override
    public Integer call() {
        TailraceConfig loaded = config.readForPartialResults();
        RowTrace trace = new RowTracer(loaded, new DeadLetterAdmin(loaded)).trace(id, payload);
        trace.gaps().forEach(gap -> err().println(SafeText.singleLine(gap)));
        if (trace.rows().isEmpty()) {
            throw new VerbFailedException(
                    trace.gaps().isEmpty()
                            ? "row %s was not found: check the id; finished rows are purged".formatted(id)
                            : "row %s was not found in what could be read, but may exist: mend the causes above, and try again"
                                    .formatted(id));
        }
        List<OutputRow> rows = new ArrayList<>();
        for (RowTrace.Row row : trace.rows()) {
            OutputRow content = new OutputRow()
                    .with("source", row.source())
                    .with("name", row.name())
                    .with("key", row.key());
            List<OutputRow> deliveries =
                    row.deliveries().stream().map(this::format).toList();
            if (output.isJson()) {
                rows.add(content.with("headers", row.headers())
                        .with("payload", row.payload())
                        .with("deliveries", deliveries));
            } else {
                output.printRow(content.with("headers", lines(row.headers().entrySet().stream()))
                        .with("payload", row.payload()));
                for (OutputRow delivery : deliveries) {
                    out().println();
                    delivery.values().removeIf(value -> value == null || value.equals(""));
                    output.printRow(delivery);
                }
            }
        }
        if (output.isJson()) {
            output.printJson(new OutputRow().with("rows", rows).with("gaps", trace.gaps()));
        }
        return ExitCodes.OK;
    }

    private OutputRow format(RowTrace.Delivery delivery) {
        Stream<RowTrace.Step> steps = delivery.steps().stream();
        return KeysVerb.withProgress(new OutputRow().with("of", delivery.channel()), delivery.progress())
                .with("head", delivery.queue().map(key -> key.head().id()))
                .with(
                        "headReason",
                        delivery.queue().map(key -> key.head().progress().summary()))
                .with(
                        "steps",
                        output.isJson()
                                ? steps.map(step -> Map.of("at", step.at().toString(), "text", step.text()))
                                        .toList()
                                : lines(steps.map(step -> step.at() + "  " + step.text())));
    }

    private static String lines(Stream<?> items) {
        return items.map(Object::toString).collect(Collectors.joining("\n"));
    }
}
