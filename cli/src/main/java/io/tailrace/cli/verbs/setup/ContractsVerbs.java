package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.name.RowName;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.operations.contracts.ContractPublisher;
import io.tailrace.operations.contracts.ContractPublisher.Outcome;
import io.tailrace.operations.contracts.ContractReport;
import io.tailrace.operations.contracts.ContractScan;
import io.tailrace.operations.contracts.ContractSelection;
import io.tailrace.operations.contracts.ContractTrial;
import io.tailrace.router.routing.Route;
import io.tailrace.router.routing.RoutingTable;
import io.tailrace.runtime.config.InvalidConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code contracts} verbs, which check contract files, try them on real events, and register them. */
@Command(
        name = "contracts",
        description = "Check the contracts of events, or register their schemas.",
        subcommands = {ContractsVerbs.CheckVerb.class, ContractsVerbs.PublishVerb.class})
public final class ContractsVerbs extends Verb.Group {

    @Command(
            name = "check",
            description = {
                "Check that contract files are valid, and with --since try them on real events.",
                "Prints paths and expectations, never values. Exits with 1 if a file is invalid, an event does not"
                        + " fit, or --since finds no event to check."
            },
            footer = {
                "  tailrace contracts check contracts/",
                "  tailrace contracts check --since 7d",
                "  tailrace contracts check --since 7d sales.order-placed.v2.avsc"
            })
    static final class CheckVerb extends Verb.WithOutput {

        @Mixin
        private final MultiSourceOption config = new MultiSourceOption();

        @Parameters(
                paramLabel = "<file>",
                description = "Contract files or directories (default: contracts.directory). With these, only --since"
                        + " needs a configuration.")
        private List<Path> files = List.of();

        @Option(
                names = "--since",
                paramLabel = "<time>",
                converter = TimeWindowOptions.TimeConverter.class,
                description = "Also check the raw topic's events since an age (7d), a date or an instant.")
        private @Nullable Instant since;

        @Override
        public Integer call() {
            if (since != null && since.isAfter(Clock.systemUTC().instant())) {
                throw new UsageError("--since (%s) must be in the past".formatted(since));
            }
            ContractsPrinter printer = new ContractsPrinter(output);
            try {
                TailraceConfig loaded = files.isEmpty() ? readConfig() : null;
                ContractSelection selection = loaded == null
                        ? ContractSelection.load(files)
                        : ContractSelection.whole(loaded.contracts().contracts());
                if (!selection.contracts().doubts().isEmpty()) {
                    throw new InvalidContractException(selection.contracts().doubts());
                }
                if (since == null) {
                    printer.printValid(selection.contracts());
                    return ExitCodes.OK;
                }
                TailraceConfig settings = loaded == null ? config.readWithContracts(onlyDirectory()) : loaded;
                ContractReport report = scan(settings, selection, since);
                printer.print(report, since);
                return report.passes() ? ExitCodes.OK : ExitCodes.FAILED;
            } catch (InvalidContractException e) {
                printer.printInvalid(e.problems());
                return ExitCodes.FAILED;
            }
        }

        /** Only a whole set of contracts can show that an event lacks one. */
        private Optional<Path> onlyDirectory() {
            return files.size() == 1 && Files.isDirectory(files.getFirst())
                    ? Optional.of(files.getFirst())
                    : Optional.empty();
        }

        /** An invalid contract is this verb's finding, and not a reason to refuse. */
        private TailraceConfig readConfig() throws InvalidContractException {
            try {
                TailraceConfig loaded = config.read();
                if (loaded.contracts().contracts().all().isEmpty()) {
                    throw new StartRefused(
                            config.file() + " has no contracts; set contracts.directory, or name the files to check");
                }
                return loaded;
            } catch (InvalidConfigException e) {
                if (e.problems().isEmpty()
                        || !e.problems().stream().allMatch(each -> each.key().equals("contracts.directory"))) {
                    throw e;
                }
                throw new InvalidContractException(
                        e.problems().stream().map(Problem::message).toList());
            }
        }

        private ContractReport scan(TailraceConfig loaded, ContractSelection selection, Instant from) {
            config.probe(ServerProbe.KAFKA, loaded).ifPresent(problem -> {
                throw new VerbFailedException(problem);
            });
            RoutingTable routes = routesOf(loaded);
            ContractsConfig contracts = loaded.contracts();
            ContractTrial trial = new ContractTrial(
                    selection
                            .withSecrets(StoredSecrets.toHide(
                                    loaded, failure -> err().println("note: " + failure.getMessage())))
                            .withRounding(contracts.rounding()),
                    (name, version) ->
                            destinations(routes, name, version).stream().anyMatch(contracts::encodes));
            return new ContractScan(loaded, config.sourceFilter(loaded), line -> {
                        err().println(line);
                        err().flush();
                    })
                    .run(trial, from);
        }
    }

    @Command(
            name = "publish",
            description = {
                "Register the schemas of the events that go to encoded topics. Connects only to the registry.",
                "Safe to repeat. Exits with 1 if the registry refuses a schema or does not answer."
            },
            footer = {"  tailrace contracts publish"})
    static final class PublishVerb extends Verb.WithOutput {

        private static final Table<Outcome> TABLE = new Table<Outcome>()
                .name("file", each -> each.contract().file())
                .name("subject", Outcome::subject)
                .whole("result", PublishVerb::result)
                // As text, because a table would group the digits of a number.
                .whole("id", each -> Objects.toString(id(each), ""))
                .note("problem", Outcome::problem);

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Override
        public Integer call() {
            TailraceConfig loaded = config.read();
            ContractsConfig contracts = loaded.contracts();
            if (contracts.encodedTopics().isEmpty()) {
                throw new StartRefused("no topic is encoded; set contracts.registry.url and contracts.registry.topics");
            }
            Registry registry = Formats.require("contracts.registry")
                    .registry(contracts.registry().orElseThrow(), SchemaStore.NONE, Clock.systemUTC());
            RoutingTable routes = routesOf(loaded);
            List<Outcome> outcomes = ContractPublisher.publish(
                    contracts,
                    registry,
                    contract -> RowName.event(contract.name())
                            .name()
                            .map(name -> destinations(routes, name, contract.version()))
                            .orElse(List.of()));
            if (outcomes.isEmpty()) {
                throw new StartRefused(
                        "no event with a contract is routed to %s; correct contracts.registry.topics or router.routes"
                                .formatted(String.join(", ", contracts.encodedTopics())));
            }
            if (output.isJson()) {
                output.printList(outcomes, PublishVerb::toRow, TABLE, "");
            } else {
                output.printTable(outcomes, TABLE, outcomes.size());
            }
            return outcomes.stream().allMatch(each -> each.id().isPresent()) ? ExitCodes.OK : ExitCodes.FAILED;
        }

        private static OutputRow toRow(Outcome outcome) {
            return new OutputRow()
                    .with("event", outcome.contract().name())
                    .with("version", outcome.contract().version())
                    .with("file", outcome.contract().file())
                    .with("subject", outcome.subject())
                    .with("result", result(outcome))
                    .with("id", id(outcome))
                    .with("problem", outcome.problem().isEmpty() ? null : outcome.problem());
        }

        private static String result(Outcome outcome) {
            return outcome.result().name().toLowerCase(Locale.ROOT);
        }

        private static @Nullable Integer id(Outcome outcome) {
            return outcome.id().isPresent() ? outcome.id().getAsInt() : null;
        }
    }

    /** Reading the configuration has validated the rules. */
    private static RoutingTable routesOf(TailraceConfig config) {
        return RoutingTable.compile(
                config.router().routes(),
                config.router().retry(),
                config.topicNames(),
                config.subscriptionNames(),
                new ArrayList<>());
    }

    private static List<String> destinations(RoutingTable routes, RowName name, int version) {
        return routes.resolve(name, version).map(Route::topics).orElse(List.of());
    }
}
