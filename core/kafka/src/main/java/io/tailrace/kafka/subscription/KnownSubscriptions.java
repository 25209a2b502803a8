package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.RecordedSubscriptions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Answers which subscriptions exist and what they take, as of one moment. Immutable.
 *
 * <p>A subscription can stand in these places, of which each is more exact than the ones before it:
 *
 * <ol>
 *   <li>the configuration, which may be another process's or another release's
 *   <li>the table {@code subscription_start}, which keeps ended patterns too
 *   <li>the {@link RecordedSubscriptions}, with the settings of the executor that began to read last
 *   <li>the patterns of the last start, which releases before 0.8 have stored
 *   <li>the table {@code subscription_pattern}, together with the {@link Enrollment}
 * </ol>
 *
 * <p>Only the sources of the configuration count. A method that returns a map by subscription needs a single source.
 */
public final class KnownSubscriptions {

    private final TailraceConfig config;
    private final Map<OperationsKey, Map<String, String>> entries;
    private final Map<Enrollments.Key, Enrollment> enrollments;
    private final Map<String, SubscriptionConfig> recorded;
    private final Map<String, Patterns> declared;
    private final Map<String, List<String>> started;

    private KnownSubscriptions(
            TailraceConfig config,
            Map<OperationsKey, Map<String, String>> entries,
            Map<String, Patterns> declared,
            Map<String, List<String>> started) {
        this.config = config;
        this.entries = entries;
        this.enrollments = new Enrollments(config).parse(entriesOf(OperationsKey.ENROLLMENT));
        this.recorded = new RecordedSubscriptions(config).parse(entriesOf(OperationsKey.SUBSCRIPTION));
        this.declared = declared;
        this.started = started;
    }

    /** @throws org.apache.kafka.common.KafkaException if the operations topic cannot be read */
    public static KnownSubscriptions read(TailraceConfig config) {
        List<OperationsKey> kinds =
                List.of(OperationsKey.ENROLLMENT, OperationsKey.SUBSCRIPTION, OperationsKey.PATTERNS);
        return new KnownSubscriptions(config, new OperationsTopic(config).read(kinds), Map.of(), Map.of());
    }

    /** For a caller that must work while Kafka is down. */
    public static KnownSubscriptions withoutKafka(TailraceConfig config) {
        return new KnownSubscriptions(config, Map.of(), Map.of(), Map.of());
    }

    /**
     * Adds what the source's database knows.
     *
     * @param histories the table {@code subscription_pattern}
     * @param starts the patterns in {@code subscription_start}
     */
    public KnownSubscriptions withTables(Map<String, Patterns> histories, Map<String, List<String>> starts) {
        return new KnownSubscriptions(config, entries, histories, starts);
    }

    /** Returns each subscription that stands in any of the places, sorted. */
    public Set<String> names() {
        Set<String> names = namesThatHaveRun();
        names.addAll(config.subscriptionNames());
        return names;
    }

    private Set<String> namesThatHaveRun() {
        return Stream.of(recorded, declared, started, enrolled())
                .flatMap(place -> place.keySet().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the enrollments of all sources, also of those that the configuration lacks. */
    public Map<Enrollments.Key, Enrollment> enrollmentsOfAllSources() {
        return enrollments;
    }

    /** Returns the enrollments by subscription. */
    public Map<String, Enrollment> enrolled() {
        Map<String, Enrollment> enrolled = new TreeMap<>();
        config.sources()
                .forEach(source -> enrollments.forEach((key, enrollment) -> {
                    if (key.source().equals(source.name())) {
                        enrolled.put(key.subscription(), enrollment);
                    }
                }));
        return enrolled;
    }

    /** Returns the patterns of each subscription that has run, from the most exact place. */
    public Map<String, Patterns> histories() {
        Map<String, Patterns> histories = new TreeMap<>();
        for (String name : namesThatHaveRun()) {
            Enrollments.Key key = new Enrollments.Key(name, config.source().name());
            // A restored database can still have a name that was forgotten.
            if (!isForgotten(key)) {
                histories.put(
                        name,
                        history(name)
                                .orElseGet(() -> Patterns.ofOpen(lastStart(key)
                                        .or(() -> Optional.ofNullable(recorded.get(name))
                                                .map(SubscriptionConfig::events))
                                        .orElse(started.getOrDefault(name, List.of())))));
            }
        }
        return histories;
    }

    private Optional<Patterns> history(String name) {
        return Optional.ofNullable(enrolled().get(name))
                .map(enrollment -> enrollment
                        .merged(declared.getOrDefault(name, Patterns.NONE), List.of())
                        .patterns())
                .or(() -> Optional.ofNullable(declared.get(name)));
    }

    /**
     * Returns the patterns for which a verb may give the subscription new work. Its {@code events} count only while it has
     * no history, because they may list a pattern that waits, was moved or has ended.
     */
    public List<String> openPatterns(SubscriptionConfig subscription) {
        return history(subscription.name()).map(Patterns::open).orElse(subscription.events());
    }

    /** Returns, for each subscription without an enrollment, every pattern with which it may go on. */
    public Map<String, Set<String>> unenrolled() {
        Map<String, Set<String>> all = new TreeMap<>();
        for (String name : names()) {
            Set<String> patterns = new TreeSet<>(started.getOrDefault(name, List.of()));
            patterns.addAll(declared.getOrDefault(name, Patterns.NONE).open());
            settings(name).forEach(each -> patterns.addAll(each.events()));
            all.put(name, patterns);
        }
        all.keySet().removeAll(enrolled().keySet());
        return all;
    }

    /** Returns the configured settings of a subscription, and then the recorded ones, as far as they exist. */
    public List<SubscriptionConfig> settings(String name) {
        return Stream.concat(config.subscriptions().stream(), recorded.values().stream())
                .filter(each -> each.name().equals(name))
                .toList();
    }

    /**
     * Returns the subscriptions that Kafka knows and the configuration lacks, with the patterns that are open in any source.
     * Settings cannot be without a pattern, so a subscription whose patterns are all closed has those.
     */
    public List<SubscriptionConfig> unconfigured() {
        return namesThatHaveRun().stream()
                .filter(name -> !config.subscriptionNames().contains(name))
                .flatMap(name -> discover(name).stream())
                .toList();
    }

    private Optional<SubscriptionConfig> discover(String name) {
        List<Enrollment> own = config.sources().stream()
                .flatMap(source -> Stream.ofNullable(enrollments.get(new Enrollments.Key(name, source.name()))))
                .toList();
        Set<String> patterns = new TreeSet<>();
        own.forEach(each -> patterns.addAll(each.openPatterns()));
        if (patterns.isEmpty()) {
            own.forEach(each -> patterns.addAll(each.spans().keySet()));
        }
        Optional<SubscriptionConfig> settings = Optional.ofNullable(recorded.get(name));
        if (patterns.isEmpty()) {
            return settings;
        }
        boolean reachesBack = own.stream()
                .flatMap(each -> each.spans().keySet().stream().flatMap(pattern -> each.spansOf(pattern).stream()))
                .anyMatch(Enrollment.Span::fromEarliest);
        SubscriptionConfig defaults = new SubscriptionConfig(name, List.copyOf(patterns));
        return Optional.of(new SubscriptionConfig(
                name,
                defaults.events(),
                settings.map(SubscriptionConfig::from).orElse(reachesBack ? From.EARLIEST : From.LATEST),
                defaults.workers(),
                defaults.retry()));
    }

    boolean isForgotten(Enrollments.Key key) {
        return "".equals(entriesOf(OperationsKey.ENROLLMENT).get(key.text()));
    }

    /** Returns the patterns with which a subscription has last read the destinations. Release 0.1 stored none. */
    Optional<List<String>> lastStart(Enrollments.Key key) {
        String group = config.namespace().executorGroup(key.subscription(), key.source());
        return Optional.ofNullable(entriesOf(OperationsKey.PATTERNS).get(group + "/last-start"))
                .map(patterns -> patterns.lines().toList());
    }

    private Map<String, String> entriesOf(OperationsKey kind) {
        return entries.getOrDefault(kind, Map.of());
    }
}
