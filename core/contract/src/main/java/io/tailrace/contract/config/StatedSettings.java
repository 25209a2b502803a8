package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which keys a configuration stated, so that handlers and the Kafka cluster can supply the others. An entry
 * that was built or changed in code states all its keys. Immutable.
 *
 * <p>All instances are equal, because configurations are compared by their values, however those were written.
 */
public final class StatedSettings {
    private static final List<List<String>> DECLARABLE =
            List.of(List.of("subscriptions"), List.of("limits"), List.of("executor", "retry-by-name"));

    /** The values under {@link #DECLARABLE}, by path. An empty section has an empty map. */
    private final Map<List<String>, Object> values = new LinkedHashMap<>();

    private final Set<List<String>> declaredKeys = new HashSet<>();
    private final Surroundings surroundings;
    private final HandlerSettings asRead;
    private final Settings settings;

    StatedSettings(Map<String, ?> tree, Surroundings surroundings, HandlerSettings asRead, Settings settings) {
        this.surroundings = surroundings;
        this.asRead = asRead;
        this.settings = settings;
        tree.forEach((name, node) -> collect(List.of(name), node));
    }

    /** Returns a copy in which some keys have another text or origin. */
    StatedSettings with(Map<String, Setting> changes) {
        StatedSettings copy = new StatedSettings(Map.of(), surroundings, asRead, settings.with(changes));
        copy.values.putAll(values);
        copy.declaredKeys.addAll(declaredKeys);
        return copy;
    }

    Settings settings() {
        return settings;
    }

    private void collect(List<String> path, @Nullable Object node) {
        if (node instanceof Map<?, ?> section && !section.isEmpty()) {
            section.forEach((name, child) -> collect(
                    Stream.concat(path.stream(), Stream.of(String.valueOf(name)))
                            .toList(),
                    child));
        } else if (entryOf(path).isPresent()) {
            values.put(path, node == null ? Map.of() : node);
        }
    }

    /** Whether a key of the section {@code topics}, such as {@code partitions}, was left to its default. */
    public boolean omitsTopics(String key) {
        return settings.originOf("topics." + key)
                .map(Origin::kind)
                .filter(kind -> kind == Origin.Kind.DEFAULT || kind == Origin.Kind.FITTED)
                .isPresent();
    }

    /** Whether the configuration names this subscription, but leaves its events to the handlers. */
    public boolean omitsEventsOf(String subscription) {
        return asRead.incomplete().containsKey(List.of("subscriptions", subscription));
    }

    /** Whether neither the configuration nor a handler says where this subscription starts. */
    public boolean omitsFromOf(String subscription) {
        return settings.originOf("subscriptions." + subscription + ".from")
                .filter(origin -> origin.kind() == Origin.Kind.DEFAULT)
                .isPresent();
    }

    /** Whether the configuration itself has an entry for one of its subscriptions, and not only handlers do. */
    public boolean lists(String subscription) {
        Optional<List<String>> entry = Optional.of(List.of("subscriptions", subscription));
        return !isDeclared(subscription)
                || values.keySet().stream().map(StatedSettings::entryOf).anyMatch(entry::equals);
    }

    /** Whether handlers have declared this subscription, so that other processes cannot be expected to configure it. */
    public boolean isDeclared(String subscription) {
        return declaredKeys.contains(List.of("subscriptions", subscription, "events"));
    }

    List<Problem> incomplete(TailraceConfig config) {
        HandlerSettings current = HandlerSettings.of(config);
        return asRead.incomplete().entrySet().stream()
                .filter(entry -> !current.has(entry.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }

    ConfigReader.Outcome complete(TailraceConfig config, Map<List<String>, Object> declared) {
        ParseContext report = new ParseContext(Map.of(), surroundings, this::originBesideHandlers);
        HandlerSettings current = HandlerSettings.of(config);
        Map<String, Object> tree = new LinkedHashMap<>();
        declared.forEach((path, value) -> {
            if (entryOf(path).isPresent()) {
                put(tree, path, value);
            } else {
                report.add(String.join(".", path), "cannot be declared by a handler; set it in the configuration");
            }
        });
        // Leaves out the entries that code has removed since they were read.
        values.forEach((path, value) -> entryOf(path)
                .filter(entry -> entry.get(0).equals("executor")
                        ? current.retryByName().containsKey(entry.get(2))
                        : current.has(entry) || !asRead.has(entry))
                .ifPresent(_ -> put(tree, path, value)));
        Value<HandlerSettings> merged = new HandlerSettingsReader(
                        Value.of(config.executor().retry()), current.without(asRead))
                .read(
                        ConfigSection.alone("executor", tree, report),
                        ConfigSection.alone("subscriptions", tree, report).sections(),
                        ConfigSection.alone("limits", tree, report));
        merged.orElse(HandlerSettings.NONE).incomplete().forEach((entry, problem) -> {
            if (!asRead.incomplete().containsKey(entry) && !current.has(entry)) {
                report.add(problem.key(), problem.message());
            }
        });
        validateRoutes(config, merged.orElse(current), report);
        List<Problem> problems = report.problems();
        if (!problems.isEmpty()) {
            return new ConfigReader.Invalid(problems);
        }
        // Only the entries were read again, and a later completion must not undo what was fitted to the pool.
        report.settings
                .keySet()
                .removeIf(key -> entryOf(List.of(key.split("\\.", -1))).isEmpty()
                        || originBesideHandlers(key).kind() == Origin.Kind.FITTED);
        StatedSettings completed = with(report.settings);
        completed.declaredKeys.addAll(declared.keySet());
        return new ConfigReader.Valid(merged.get().applyTo(config).stating(completed));
    }

    /** Handlers supply only the keys that nobody else has stated. */
    private Origin originBesideHandlers(String key) {
        return settings.originOf(key)
                .filter(origin -> origin.kind() != Origin.Kind.DEFAULT)
                .orElse(Origin.HANDLER);
    }

    /** A declared subscription reserves the names of its topics. */
    private static void validateRoutes(TailraceConfig config, HandlerSettings merged, ParseContext report) {
        List<List<String>> problems = RouteValidator.validate(
                config.router().routes().rules(),
                config.topicNames(),
                List.copyOf(merged.subscriptions().keySet()));
        for (int i = 0; i < problems.size(); i++) {
            for (String problem : problems.get(i)) {
                report.add("router.routes.rules[%d]".formatted(i), problem);
            }
        }
    }

    /** Returns the path of the subscription, limit or retry policy to which a key belongs. */
    private static Optional<List<String>> entryOf(List<String> path) {
        return DECLARABLE.stream()
                .filter(section -> path.size() > section.size()
                        && path.subList(0, section.size()).equals(section))
                .map(section -> path.subList(0, section.size() + 1))
                .findAny();
    }

    private static void put(Map<String, Object> tree, List<String> path, Object value) {
        if (path.size() > 1) {
            Map<String, Object> section = new LinkedHashMap<>();
            if (tree.get(path.getFirst()) instanceof Map<?, ?> before) {
                before.forEach((name, child) -> section.put(String.valueOf(name), child));
            }
            put(section, path.subList(1, path.size()), value);
            tree.put(path.getFirst(), section);
        } else if (value instanceof Map) {
            tree.putIfAbsent(path.getFirst(), value);
        } else {
            tree.put(path.getFirst(), value);
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StatedSettings;
    }

    @Override
    public int hashCode() {
        return 0;
    }

    @Override
    public String toString() {
        return "StatedSettings";
    }
}
