package io.tailrace.kafka.topic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Sha256;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rules that all routers of a namespace follow. They hold no credential, address or file path, because those may differ
 * between machines.
 *
 * <p>Routers of two releases read each other's text, so a later release must write the same text for the same rules.
 *
 * @param contracts a digest of the contracts, their rounding and their encoding
 * @param sources the names of the sources in the files that have stated the rules; they are no part of the {@link #digest}
 */
public record RouterRules(RoutesConfig routes, RetryPolicy retry, String contracts, List<String> sources) {
    private static final int DIGITS = 16;

    public RouterRules {
        sources = sources.stream().distinct().sorted().toList();
    }

    /** Returns the rules that a configuration states. */
    public static RouterRules of(TailraceConfig config) {
        return new RouterRules(
                config.router().routes(),
                config.router().retry(),
                contractsDigest(config),
                config.sources().stream().map(SourceConfig::name).toList());
    }

    /** Returns a copy with the routes and the retry policy of a reloaded file. */
    public RouterRules with(RouterConfig reloaded) {
        return new RouterRules(reloaded.routes(), reloaded.retry(), contracts, sources);
    }

    /** Returns a copy that also has the other's sources. */
    public RouterRules withSourcesOf(RouterRules other) {
        return new RouterRules(
                routes,
                retry,
                contracts,
                Stream.concat(sources.stream(), other.sources.stream()).toList());
    }

    /** Has one half for the routes and one for the contracts. It covers the parsed values, in no order. */
    public String digest() {
        return hash(lines("")) + "-" + contracts;
    }

    /**
     * Whether these rules change the current ones, and bring back neither routes nor contracts that were replaced.
     *
     * @param known the digests of all rules that were ever recorded
     */
    public boolean isNewAfter(RouterRules current, Set<String> known) {
        String routesHalf = hash(lines(""));
        return !digest().equals(current.digest())
                && (current.digest().startsWith(routesHalf)
                        || known.stream().noneMatch(each -> each.startsWith(routesHalf)))
                && (current.contracts.equals(contracts) || known.stream().noneMatch(each -> each.endsWith(contracts)));
    }

    /** Whether these rules differ from the current ones, and none of their sources has ever stated those. */
    public boolean isOfOtherServiceThan(RouterRules current) {
        return !digest().equals(current.digest()) && Collections.disjoint(sources, current.sources);
    }

    String text() {
        return Stream.concat(Stream.of(line(sources.toArray())), lines(contracts))
                .collect(Collectors.joining("\n"));
    }

    /** Returns empty if the text has an unknown form. */
    static Optional<RouterRules> parse(String text) {
        try {
            List<List<String>> lines = text.lines().map(RouterRules::fields).toList();
            List<String> common = lines.get(1);
            RoutesConfig routes = new RoutesConfig(
                    RoutesConfig.Default.valueOf(common.get(0)),
                    Boolean.parseBoolean(common.get(1)),
                    OnDeadLetter.valueOf(common.get(2)),
                    lines.stream().skip(2).map(RouterRules::parseRule).toList());
            return Optional.of(new RouterRules(routes, parseRetry(common.get(3)), common.get(4), lines.get(0)));
        } catch (IllegalArgumentException | IndexOutOfBoundsException unknownForm) {
            return Optional.empty();
        }
    }

    private Stream<String> lines(String contractsHalf) {
        return Stream.concat(
                Stream.of(line(routes.byDefault(), routes.audit(), routes.onDeadLetter(), text(retry), contractsHalf)),
                routes.rules().stream().map(RouterRules::text).sorted());
    }

    private static String text(Rule rule) {
        return line(
                rule.pattern(),
                rule.topic().orElse(""),
                rule.legacyTopic().orElse(""),
                rule.partitionKey().text(),
                rule.retry().map(RouterRules::text).orElse(""),
                rule.onDeadLetter(),
                rule.audit());
    }

    private static Rule parseRule(List<String> fields) {
        return new Rule(
                fields.get(0),
                nonEmpty(fields.get(1)),
                nonEmpty(fields.get(2)),
                PartitionKey.parse(fields.get(3)),
                nonEmpty(fields.get(4)).map(RouterRules::parseRetry),
                OnDeadLetter.valueOf(fields.get(5)),
                Boolean.parseBoolean(fields.get(6)));
    }

    private static String text(RetryPolicy policy) {
        return policy.base().toMillis() + "_" + policy.cap().toMillis() + "_" + policy.maxAttempts();
    }

    private static RetryPolicy parseRetry(String text) {
        String[] numbers = text.split("_", -1);
        return new RetryPolicy(
                Duration.ofMillis(Long.parseLong(numbers[0])),
                Duration.ofMillis(Long.parseLong(numbers[1])),
                Integer.parseInt(numbers[2]));
    }

    private static String contractsDigest(TailraceConfig config) {
        ContractsConfig section = config.contracts();
        return hash(Stream.concat(
                        section.contracts().all().stream()
                                .map(contract -> line(
                                        contract.name(),
                                        contract.version(),
                                        contract.fingerprint(),
                                        section.rounding())),
                        section.encodedTopics().stream().map(topic -> line(topic, section.subjects())))
                .distinct()
                .sorted());
    }

    private static Optional<String> nonEmpty(String text) {
        return Optional.of(text).filter(each -> !each.isEmpty());
    }

    static String line(Object... fields) {
        return Stream.of(fields)
                .map(field -> URLEncoder.encode(String.valueOf(field), UTF_8))
                .collect(Collectors.joining(" "));
    }

    static List<String> fields(String line) {
        return Stream.of(line.split(" ", -1))
                .map(field -> URLDecoder.decode(field, UTF_8))
                .toList();
    }

    private static String hash(Stream<String> lines) {
        return Sha256.hex(lines.collect(Collectors.joining("\n"))).substring(0, DIGITS);
    }
}
