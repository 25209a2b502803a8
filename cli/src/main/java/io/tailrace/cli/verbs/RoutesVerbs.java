package io.tailrace.cli.verbs;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.TopicTail;
import io.tailrace.cli.config.ConfigOption;
import io.tailrace.cli.config.ConfigRefused;
import io.tailrace.cli.config.Server;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.router.decide.Route;
import io.tailrace.router.decide.Routes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
        description = "Explain how an event is routed, or find likely secrets that are not redacted.",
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
        private final Output output = new Output();

        @Parameters(paramLabel = "<event name>", description = "The row's event_name, with or without a version.")
        private String event;

        @Option(names = "--version", paramLabel = "<N>", description = "The row's event_version (default: none).")
        private @Nullable Integer version;

        @Option(
                names = {"-h", "--help"},
                usageHelp = true,
                description = "Show this help message and exit.")
        private boolean help;

        @Override
        public Integer call() {
            TailraceConfig read = config.read();
            List<String> problems = new ArrayList<>();
            Routes routes = Routes.compile(
                    read.router().routes(), read.router().retry(), read.topicNames(), List.of(), problems);
            if (!problems.isEmpty()) {
                throw new ConfigRefused(String.join(System.lineSeparator(), problems));
            }
            OptionalInt stated = version == null ? OptionalInt.empty() : OptionalInt.of(version);
            output.one(RowName.event(event)
                    .match(
                            name -> explain(read, routes, name, stated),
                            problem -> dead(OptionalInt.empty(), Reason.NAME_INVALID, problem)));
            return Exit.DONE;
        }

        private Row explain(TailraceConfig read, Routes routes, RowName name, OptionalInt stated) {
            OptionalInt which = name.version(stated);
            if (which.isEmpty()) {
                return dead(
                        stated,
                        Reason.VERSION_MISMATCH,
                        "the name contradicts version %d, or the version is below 1".formatted(stated.orElse(0)));
            }
            int decided = which.getAsInt();
            List<String> considered = routes.considered(name, decided);
            return routes.resolve(name, decided)
                    .map(route -> published(read, route, decided, considered))
                    .orElseGet(() -> noRoute(routes, name, decided, considered));
        }

        private Row published(TailraceConfig read, Route route, int decided, List<String> considered) {
            return new Row()
                    .with("event", event)
                    .with("version", decided)
                    .with("decision", "publish")
                    .with("rule", route.rule())
                    .with("topics", route.topics())
                    .with("partitionKey", route.partitionKey().text())
                    .with("retry", text(route.retry()))
                    .with("onDeadLetter", word(route.onDeadLetter()))
                    .with("audit", route.audited())
                    .with("secrets", read.redact().secrets().ofEvent(event).toString())
                    .with("passedOver", considered.stream().skip(1).toList())
                    .with("why", why(route, considered));
        }

        private Row noRoute(Routes routes, RowName name, int decided, List<String> considered) {
            List<String> wanted = routes.wanted(name, decided);
            String why = wanted.isEmpty()
                    ? considered.isEmpty()
                            ? "no rule matches, and routes.default is none"
                            : "rule %s names no topic, and routes.default is none".formatted(considered.get(0))
                    : "the destination %s is reserved by Tailrace or Kafka, or is not a valid topic name"
                            .formatted(wanted);
            boolean isTriedOnce = routes.retry(name, decided).isExhausted(1);
            return dead(
                    OptionalInt.of(decided),
                    Reason.NO_ROUTE,
                    isTriedOnce ? why : why + "; tried once more before it becomes a dead letter");
        }

        private Row dead(OptionalInt decided, Reason reason, String why) {
            return new Row()
                    .with("event", event)
                    .with("version", decided.isPresent() ? decided.getAsInt() : null)
                    .with("decision", "dead-letter")
                    .with("reason", reason.text())
                    .with("why", why);
        }

        private static String why(Route route, List<String> considered) {
            if (considered.isEmpty()) {
                return "no rule matches, so the default route applies";
            }
            return considered.size() == 1
                    ? "the only rule that matches"
                    : "%s is more specific than %s"
                            .formatted(route.rule(), String.join(", ", considered.subList(1, considered.size())));
        }

        private static String text(RetryPolicy policy) {
            return "waits for a destination that is down: %s doubling to %s"
                    .formatted(text(policy.base()), text(policy.cap()));
        }

        private static String text(Duration wait) {
            return wait.toMillis() % 1000 == 0 ? wait.toSeconds() + " s" : wait.toMillis() + " ms";
        }

        private static String word(Enum<?> choice) {
            return choice.name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    @Command(
            name = "lint",
            description = {
                "Report fields and headers of recent rows that look like secrets and are not redacted.",
                "Samples the raw topics and prints names, never values. Exits with 1 if any are found."
            },
            footer = {"  tailrace routes lint --rows 10000"})
    static final class LintVerb extends Verb.WithOutput {

        private static final Duration PATIENCE = Duration.ofSeconds(30);

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Option(
                names = "--rows",
                paramLabel = "<N>",
                defaultValue = "1000",
                description = "Number of recent records to read from each raw topic (default: 1000).")
        private int rows;

        private final Map<String, Integer> found = new TreeMap<>();
        private int recordsRead;

        @Override
        public Integer call() {
            TailraceConfig all = config.readReaching(Server.KAFKA);

            Secrets secrets = all.redact().secrets();
            sample(all, all.topicNames().rawEvents(), "event", secrets::ofEvent);
            sample(all, all.topicNames().rawCommands(), "command", secrets::ofCommand);
            List<Row> warnings = new ArrayList<>();
            found.forEach((where, count) -> {
                String[] parts = where.split(" ", 3);
                warnings.add(new Row()
                        .with("kind", parts[0])
                        .with("name", parts[1])
                        .with("path", parts[2])
                        .with("rows", count));
            });
            output.list(warnings, "no likely secrets are unredacted in %d records".formatted(recordsRead));
            if (!warnings.isEmpty()) {
                err().println(
                                ("%d unredacted fields look like secrets in %d records: add their paths under redact if they are secret")
                                        .formatted(warnings.size(), recordsRead));
            }
            return warnings.isEmpty() ? Exit.DONE : Exit.FAILED;
        }

        private void sample(TailraceConfig all, String topic, String kind, Function<String, SecretPaths> pathsOf) {
            TopicTail.read(all.kafka(), topic, Math.max(1, rows), PATIENCE, record -> {
                Headers headers = KafkaHeaders.from(record.headers());
                String name = headers.text(HeaderName.CE_TYPE).orElse("");
                boolean isRow =
                        headers.kind().filter(each -> each.text().equals(kind)).isPresent();
                if (!isRow || name.isEmpty()) {
                    return;
                }
                recordsRead++;
                for (String path : suspects(record, headers, pathsOf.apply(name))) {
                    found.merge("%s %s %s".formatted(kind, name.replace(' ', '_'), path), 1, Integer::sum);
                }
            });
        }

        private static List<String> suspects(
                ConsumerRecord<byte[], byte[]> record, Headers headers, SecretPaths paths) {
            List<String> suspects = new ArrayList<>();
            byte[] value = record.value();
            if (value != null) {
                // A payload that cannot be redacted is hidden entirely, so it needs no warning.
                paths.cut(Bytes.of(value), headers.text(HeaderName.CONTENT_TYPE).orElse(null))
                        .ifPresent(left -> suspects.addAll(SuspectNames.ofJson(left.array())));
            }
            headers.entries().stream()
                    .map(Headers.Entry::key)
                    .filter(key -> !HeaderName.isReserved(key) && !paths.isSecretHeader(key))
                    .filter(SuspectNames::isSuspect)
                    .forEach(key -> suspects.add("headers." + key));
            return suspects;
        }
    }
}
