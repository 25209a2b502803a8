package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.TopicTail;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.router.routing.Route;
import io.tailrace.router.routing.RoutingTable;
import io.tailrace.runtime.config.InvalidConfigException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code routes} verbs, which explain how an event is routed and find likely secrets that are not redacted. */
@Command(
        name = "routes",
        description = "Explain an event's route, or find unredacted secrets.",
        subcommands = {RoutesVerbs.ExplainVerb.class, RoutesVerbs.LintVerb.class})
@SuppressWarnings("NullAway.Init") // by picocli
public final class RoutesVerbs extends Verb.Group {

    @Command(
            name = "explain",
            description = {
                "Show the destination of an event name and the rule that selects it. Opens no connections.",
                "The name is validated as in the router."
            },
            footer = {
                "  tailrace routes explain sales.order-placed",
                "  tailrace routes explain sales.order-placed --version 2 -o json"
            })
    static final class ExplainVerb implements Callable<Integer> {

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Mixin
        private final ResultPrinter output = new ResultPrinter();

        @Parameters(paramLabel = "<event name>", description = "The row's event_name, with or without a version.")
        private String event;

        @Option(names = "--version", paramLabel = "<N>", description = "The row's event_version (default: none).")
        private @Nullable Integer version;

        @Option(
                names = {"-h", "--help"},
                usageHelp = true,
                description = "Show this help message and exit.")
        @SuppressWarnings("UnusedVariable") // Picocli reads it.
        private boolean help;

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.read();
            List<String> problems = new ArrayList<>();
            RoutingTable routes = RoutingTable.compile(
                    loadedConfig.router().routes(),
                    loadedConfig.router().retry(),
                    loadedConfig.topicNames(),
                    List.of(),
                    problems);
            if (!problems.isEmpty()) {
                throw new InvalidConfigException(String.join(System.lineSeparator(), problems));
            }
            OptionalInt declaredVersion = version == null ? OptionalInt.empty() : OptionalInt.of(version);
            output.printRow(RowName.event(event)
                    .match(
                            name -> explain(loadedConfig, routes, name, declaredVersion),
                            problem -> deadLetterRow(OptionalInt.empty(), Reason.NAME_INVALID, problem)));
            return ExitCodes.OK;
        }

        private OutputRow explain(
                TailraceConfig loadedConfig, RoutingTable routes, RowName name, OptionalInt declaredVersion) {
            OptionalInt resolvedVersion = name.version(declaredVersion);
            if (resolvedVersion.isEmpty()) {
                return deadLetterRow(
                        declaredVersion,
                        Reason.VERSION_MISMATCH,
                        "the name contradicts version %d, or the version is below 1"
                                .formatted(declaredVersion.orElse(0)));
            }
            int effectiveVersion = resolvedVersion.getAsInt();
            List<String> matchingRules = routes.matchingPatterns(name, effectiveVersion);
            return routes.resolve(name, effectiveVersion)
                    .map(route -> publishRow(loadedConfig, route, effectiveVersion, matchingRules))
                    .orElseGet(() -> noRouteRow(routes, name, effectiveVersion, matchingRules));
        }

        private OutputRow publishRow(
                TailraceConfig loadedConfig, Route route, int effectiveVersion, List<String> matchingRules) {
            return new OutputRow()
                    .with("event", event)
                    .with("version", effectiveVersion)
                    .with("decision", "publish")
                    .with("rule", route.rule())
                    .with("topics", route.topics())
                    .with("partitionKey", route.partitionKey().text())
                    .with("retry", format(route.retry()))
                    .with("onDeadLetter", route.onDeadLetter().stopsKey(true) ? "halt-key" : "continue")
                    .with("audit", route.audited())
                    .with(
                            "secrets",
                            loadedConfig.redact().secrets().ofEvent(event).toString())
                    .with("passedOver", matchingRules.stream().skip(1).toList())
                    .with("why", explainChoice(route, matchingRules));
        }

        private OutputRow noRouteRow(
                RoutingTable routes, RowName name, int effectiveVersion, List<String> matchingRules) {
            List<String> rejectedTopics = routes.configuredTopics(name, effectiveVersion);
            String why = rejectedTopics.isEmpty()
                    ? matchingRules.isEmpty()
                            ? "no rule matches, and routes.default is none"
                            : "rule %s names no topic, and routes.default is none".formatted(matchingRules.getFirst())
                    : "the destination %s is reserved by Tailrace or Kafka, or is not a valid topic name"
                            .formatted(rejectedTopics);
            boolean isTriedOnce = routes.retry(name, effectiveVersion).isExhausted(1);
            return deadLetterRow(
                    OptionalInt.of(effectiveVersion),
                    Reason.NO_ROUTE,
                    isTriedOnce ? why : why + "; tried once more before it becomes a dead letter");
        }

        private OutputRow deadLetterRow(OptionalInt effectiveVersion, Reason reason, String why) {
            return new OutputRow()
                    .with("event", event)
                    .with("version", effectiveVersion.isPresent() ? effectiveVersion.getAsInt() : null)
                    .with("decision", "dead-letter")
                    .with("reason", reason.text())
                    .with("why", why);
        }

        private static String explainChoice(Route route, List<String> matchingRules) {
            if (matchingRules.isEmpty()) {
                return "no rule matches, so the default route applies";
            }
            return matchingRules.size() == 1
                    ? "the only rule that matches"
                    : "%s is more specific than %s"
                            .formatted(route.rule(), String.join(", ", matchingRules.subList(1, matchingRules.size())));
        }

        private static String format(RetryPolicy policy) {
            return "waits for a destination that is down: %s doubling to %s"
                    .formatted(format(policy.base()), format(policy.cap()));
        }

        private static String format(Duration wait) {
            return wait.toMillis() % 1000 == 0 ? wait.toSeconds() + " s" : wait.toMillis() + " ms";
        }
    }

    @Command(
            name = "lint",
            description = {
                "Report fields and headers of recent rows that look like secrets and are not redacted.",
                "Samples the raw topics and prints names, never values. Exits with 1 if any are found.",
                "First lists the paths that the database stores, on standard error."
            },
            footer = {"  tailrace routes lint --rows 10000"})
    static final class LintVerb extends Verb.WithOutput {

        private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Option(
                names = "--rows",
                paramLabel = "<N>",
                defaultValue = "1000",
                description = "Number of recent records to read from each raw topic (default: 1000).")
        private int rows;

        private final Map<String, Integer> countsByField = new TreeMap<>();
        private int recordsRead;

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.KAFKA);

            List<DeclaredSecret> stored = new ArrayList<>();
            loadedConfig.sources().forEach(source -> stored.addAll(listStored(source)));
            Secrets secrets = loadedConfig.redact().with(stored).hidden();
            sample(loadedConfig, loadedConfig.topicNames().rawEvents(), "event", secrets::ofEvent);
            sample(loadedConfig, loadedConfig.topicNames().rawCommands(), "command", secrets::ofCommand);
            List<OutputRow> warnings = new ArrayList<>();
            countsByField.forEach((field, count) -> {
                String[] parts = field.split(" ", 3);
                warnings.add(new OutputRow()
                        .with("kind", parts[0])
                        .with("name", parts[1])
                        .with("path", parts[2])
                        .with("rows", count));
            });
            output.printList(warnings, "no likely secrets are unredacted in %d records".formatted(recordsRead));
            if (!warnings.isEmpty()) {
                err().println(
                                "%d unredacted fields look like secrets in %d records: add their paths under redact if they are secret"
                                        .formatted(warnings.size(), recordsRead));
            }
            return warnings.isEmpty() ? ExitCodes.OK : ExitCodes.FAILED;
        }

        private List<DeclaredSecret> listStored(SourceConfig source) {
            List<DeclaredSecret> stored;
            try {
                stored = StoredSecrets.read(source, new OperatorDatabase(source));
            } catch (OperationFailedException e) {
                err().println("note: only the paths of this configuration are applied, because " + e.getMessage());
                return List.of();
            }
            if (!stored.isEmpty()) {
                err().println("Secrets that are stored in %s:".formatted(source.database()));
                stored.forEach(each -> err().println("  " + SafeText.singleLine(describe(each))));
                err().println(
                                "To remove one, delete it from the settings, and run in SQL: SELECT %s.forget_secret('<kind>', '<pattern>', '<path>')"
                                        .formatted(source.tables().schema()));
            }
            return stored;
        }

        private static String describe(DeclaredSecret secret) {
            String effect = secret.problem().orElse(secret.erases() ? "hidden and erased" : "only hidden");
            return "%s %s: %s (%s)".formatted(secret.kind(), secret.pattern(), secret.path(), effect);
        }

        private void sample(
                TailraceConfig loadedConfig, String topic, String kind, Function<String, SecretPaths> pathsOf) {
            TopicTail.read(loadedConfig.kafka(), topic, Math.max(1, rows), READ_TIMEOUT, record -> {
                Headers headers = KafkaHeaders.fromKafka(record.headers());
                String name = headers.text(HeaderName.CE_TYPE).orElse("");
                boolean isRow =
                        headers.kind().filter(each -> each.text().equals(kind)).isPresent();
                if (!isRow || name.isEmpty()) {
                    return;
                }
                recordsRead++;
                for (String path : findLikelySecrets(
                        record,
                        headers,
                        pathsOf.apply(name)
                                .merge(SecretPaths.ofHeader(
                                        headers.text(Received.SECRETS).orElse(null))))) {
                    countsByField.merge("%s %s %s".formatted(kind, name.replace(' ', '_'), path), 1, Integer::sum);
                }
            });
        }

        private static List<String> findLikelySecrets(
                ConsumerRecord<byte[], byte[]> record, Headers headers, SecretPaths paths) {
            List<String> suspects = new ArrayList<>();
            byte[] value = record.value();
            if (value != null) {
                // A payload that cannot be redacted is hidden entirely, so it needs no warning.
                paths.redact(
                                Bytes.of(value),
                                headers.text(HeaderName.CONTENT_TYPE).orElse(null))
                        .ifPresent(redacted -> suspects.addAll(SecretNameDetector.findSecretPaths(redacted.array())));
            }
            headers.entries().stream()
                    .map(Headers.Entry::key)
                    .filter(key -> !HeaderName.isReserved(key) && !paths.isSecretHeader(key))
                    .filter(SecretNameDetector::looksSecret)
                    .forEach(key -> suspects.add("headers." + key));
            return suspects;
        }
    }
}
