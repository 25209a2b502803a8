package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.Durations;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.erase.Eraser;
import io.tailrace.operations.erase.ErasureReport;
import io.tailrace.operations.erase.ErasureTarget;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code erase} verb, which erases the rows and dead letters of a tenant or a key. */
@Command(
        name = "erase",
        description = {
            "Erase the rows and dead letters of a tenant or a key, permanently.",
            "Unfinished commands never run, and all subscriptions ignore the events. Kafka keeps copies; the result says where, and until when.",
            "Safe to interrupt and repeat. Exits with 1 if the erasure is incomplete."
        },
        footer = {
            "  tailrace erase --tenant acme --dry-run",
            "  tailrace erase --tenant acme --why 'account closed'",
            "  tailrace erase --tenant acme --key user-17",
            "  tailrace erase --key 7 --name 'customers.*' --name send-welcome",
            "",
            "The tenant or key that you give, and the keys of erased dead letters, stay in the operations topic."
        })
public final class EraseVerb extends Verb.WithOutput {

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Option(names = "--tenant", paramLabel = "<tenant>", description = "The rows of this tenant.")
    private @Nullable String tenant;

    @Option(
            names = "--key",
            paramLabel = "<key>",
            description = "The rows with this ordering key. If several tenants use the key, --tenant is required.")
    private @Nullable String key;

    @Option(
            names = "--name",
            paramLabel = "<name>",
            converter = NameConverter.class,
            description = "Only this event or command name, or a pattern such as customers.*; can be repeated."
                    + " Required if the key is only a number and its rows have several names.")
    private List<String> names = List.of();

    @Option(names = "--dry-run", description = "Count the rows by name and show what would remain; nothing is written.")
    private boolean dryRun;

    @Option(
            names = "--deliver-blocked",
            description = "Allow the router to deliver the events that wait behind an erased dead letter.")
    private boolean deliversBlocked;

    @Option(
            names = "--wait",
            paramLabel = "<duration>",
            defaultValue = "60s",
            description = "How long to wait for running rows, the engine and the router (default: 60s).")
    private String wait = "";

    @Mixin
    private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() {
        if (tenant == null && key == null) {
            throw new UsageError("select the rows with --tenant, --key or both");
        }
        List<NamePattern> patterns = names.stream()
                .flatMap(name -> given("--name", name).stream())
                .map(NamePattern::new)
                .toList();
        ErasureTarget target = new ErasureTarget(given("--tenant", tenant), given("--key", key), patterns);
        Duration patience = Durations.tryParse(wait.matches("\\d+") ? wait + "s" : wait)
                .orElseThrow(() -> new UsageError("--wait needs a duration such as 60s or 5m"));
        // Unlike other verbs, this one must not go on without the subscriptions that the file lacks.
        TailraceConfig all = Discovery.RECORDED.complete(config.readAndProbe(ServerProbe.KAFKA, ServerProbe.POSTGRES));
        Eraser.Request request = new Eraser.Request(
                target, config.sourceFilter(all), deliversBlocked, patience, operator.toRequest(dryRun));
        Eraser eraser = new Eraser(all, request, Clock.systemUTC(), line -> {
            err().println(line);
            err().flush();
        });
        ErasureReport report;
        try (LoggedAction log = new LoggedAction(spec, all)) {
            report = eraser.run();
            log.complete(report.outcome().text() + ": " + report.counts().text());
        }
        new ErasePrinter(output, InboundConfig.isConfigured(all)).print(report);
        return report.outcome() == ErasureReport.Outcome.INCOMPLETE ? ExitCodes.FAILED : ExitCodes.OK;
    }

    /** An empty value is usually a script's unset variable. */
    private static Optional<String> given(String option, @Nullable String value) {
        if (value != null && value.isEmpty()) {
            throw new UsageError(option + " is empty; give a value or omit the option");
        }
        return Optional.ofNullable(value);
    }
}
