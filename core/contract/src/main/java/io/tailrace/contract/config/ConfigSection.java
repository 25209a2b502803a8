package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.InvalidValueException;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one section of the YAML configuration, and records its settings and problems. Scalars declared in
 * {@link ConfigKeys} are parsed on construction, nested sections and lists on request; any other name is reported as
 * unknown. Problems are not thrown, so that all can be reported together.
 */
final class ConfigSection {

    private final String path;

    /** The path prefix of this section's keys in {@link ConfigKeys}, such as {@code sources[].}. */
    private final String prefix;

    private final Map<String, Object> values = new HashMap<>();
    private final Map<?, ?> node;
    private final ParseContext report;
    private final Set<String> consumedKeys = new HashSet<>();
    private final Map<String, Secret> fromFiles = new HashMap<>();

    private ConfigSection(String path, String prefix, Map<?, ?> node, ParseContext report) {
        this.path = path;
        this.prefix = prefix;
        this.node = node;
        this.report = report;
        report.sections.add(this);
        for (ConfigKey<?> key : ConfigKeys.ALL) {
            if (!key.path().equals(prefix + key.name()) || key.name().equals("*")) {
                continue;
            }
            if (key.defaultValue() == null && key.rule() != null && !has(key.name())) {
                report.record(pathOf(key.name()), key, null, null, null);
            } else if (!key.type().equals(ValueType.NAMES)) {
                read(key);
            }
        }
    }

    static ConfigSection root(Map<?, ?> tree, ParseContext report) {
        return new ConfigSection("", "", tree, report);
    }

    /** Returns one top-level section, without requiring the keys of the root. */
    static ConfigSection alone(String name, Map<?, ?> tree, ParseContext report) {
        return new ConfigSection(name, name + ".", tree.get(name) instanceof Map<?, ?> map ? map : Map.of(), report);
    }

    String path() {
        return path;
    }

    /** Whether the key is present, even without a value. */
    boolean has(String name) {
        return node.containsKey(name);
    }

    /** Reports a problem with one key of this section. */
    void report(String name, String problem) {
        report.add(pathOf(name), problem);
    }

    /** Reports a problem with the section as a whole. */
    void report(String problem) {
        report.add(path, problem);
    }

    /** Reports a problem with one key if no row can have a name that matches the key's name or pattern. */
    void requireMatchable(String name, String pattern, Function<String, RowName.Verdict> parser) {
        new NamePattern(pattern)
                .problem(parser)
                .ifPresent(cause -> report(
                        name,
                        "'%s' matches no valid name, because %s; write a name, or a pattern such as billing.*"
                                .formatted(pattern, cause)));
    }

    /** The value of a key, or its default; missing if a problem was reported. */
    @SuppressWarnings("unchecked") // read() stores what the type of the key returns.
    <T extends Comparable<? super T>> Value<T> value(ConfigKey<T> key) {
        return new Value<>((T) values.get(key.name()));
    }

    /** Returns a key's value. Call only inside {@link #build}, which is aborted if the value is invalid. */
    <T extends Comparable<? super T>> T get(ConfigKey<T> key) {
        return value(key).get();
    }

    /** Like {@link #get(ConfigKey)}, but returns {@code inherited} if the key is absent. */
    <T extends Comparable<? super T>> T get(ConfigKey<T> key, T inherited) {
        return has(key.name()) ? get(key) : derive(key, inherited);
    }

    /** Records and returns a value that follows from other keys. Free text is not shown, as it may repeat a secret. */
    <T extends Comparable<? super T>> T derive(ConfigKey<T> key, T value) {
        String text = key.type().acceptsAuto() ? key.type().formatter().apply(value) : null;
        report.settings.computeIfPresent(pathOf(key.name()), (_, read) -> read.with(value, text, read.origin()));
        return value;
    }

    /** Joins a list of strings with commas; returns any other value unchanged. */
    private static @Nullable Object joinIfList(@Nullable Object raw) {
        return raw instanceof List<?> elements && elements.stream().allMatch(String.class::isInstance)
                ? String.join(",", elements.stream().map(String.class::cast).toList())
                : raw;
    }

    private <T extends Comparable<? super T>> void read(ConfigKey<T> key) {
        consumedKeys.add(key.name());
        try {
            String text = report.placeholders.resolve(textOf(key));
            T value = key.type().parser().parse(text);
            if (!key.type().validator().test(value)) {
                throw new InvalidValueException("must be " + key.type().range());
            }
            values.put(key.name(), value);
            report.record(pathOf(key.name()), key, node.get(key.name()), value, text);
        } catch (InvalidValueException problem) {
            report(key.name(), problem.problem());
        }
    }

    /** Wraps a key's resolved value in a secret that can reread its files, unless an integration has given a secret. */
    Secret secret(String name, String text) {
        Object raw = node.get(name);
        return raw instanceof Secret given ? given : report.placeholders.secret(String.valueOf(raw), text);
    }

    /** Whether a key's value comes from elsewhere, such as a variable or a file. */
    boolean isReference(String name) {
        return node.get(name) instanceof Secret
                || String.valueOf(node.get(name)).contains("${");
    }

    boolean mayChange(String name) {
        return node.get(name) instanceof Secret || PlaceholderResolver.referencesFile(String.valueOf(node.get(name)));
    }

    private String textOf(ConfigKey<?> key) throws InvalidValueException {
        String name = key.name();
        boolean takesList =
                key.type().equals(ValueType.COMMA_SEPARATED) || key.type().equals(ValueType.ADDRESSES);
        Object raw = takesList ? joinIfList(node.get(name)) : node.get(name);
        if (raw instanceof Map || raw instanceof List) {
            throw new InvalidValueException(
                    "must be a single value (" + key.type().displayName() + ")");
        }
        if (raw != null) {
            return raw instanceof Secret given ? given.reveal().replace("${", "$${") : raw.toString();
        }
        if (node.containsKey(name)) {
            throw new InvalidValueException("has no value");
        }
        if (key.defaultValue() == null) {
            throw new InvalidValueException(Problem.MISSING);
        }
        return key.defaultValue();
    }

    /** Returns a nested section, which is empty if absent. */
    ConfigSection section(String name) {
        return section(name, name);
    }

    private ConfigSection section(String name, String declaredAs) {
        consumedKeys.add(name);
        Object raw = node.get(name);
        if (raw != null && !(raw instanceof Map)) {
            report.add(pathOf(name), "must be a section with nested settings");
        }
        return new ConfigSection(
                pathOf(name), prefix + declaredAs + ".", raw instanceof Map<?, ?> map ? map : Map.of(), report);
    }

    /** The elements of a list of mappings. */
    List<ConfigSection> list(String name) {
        consumedKeys.add(name);
        Object raw = node.get(name);
        if (raw == null) {
            return List.of();
        }
        if (!(raw instanceof List<?> elements)) {
            report.add(pathOf(name), "must be a list");
            return List.of();
        }
        List<ConfigSection> sections = new ArrayList<>();
        for (int i = 0; i < elements.size(); i++) {
            String location = pathOf(name) + "[" + i + "]";
            if (elements.get(i) instanceof Map<?, ?> map) {
                sections.add(new ConfigSection(location, prefix + name + "[].", map, report));
            } else {
                report.add(location, "must be a section with nested settings");
            }
        }
        return sections;
    }

    /** Like {@link #list}, but reports {@code problem} if the list is absent or empty. */
    List<ConfigSection> requiredList(String name, String problem) {
        Object raw = node.get(name);
        if (raw == null || (raw instanceof List<?> elements && elements.isEmpty())) {
            report(name, problem);
        }
        return list(name);
    }

    /** Returns all nested sections by their user-chosen names. */
    Map<String, ConfigSection> sections() {
        Map<String, ConfigSection> named = new TreeMap<>();
        for (Object name : node.keySet()) {
            named.put(String.valueOf(name), section(String.valueOf(name), "*"));
        }
        return named;
    }

    /** Returns all values by their user-chosen names; nested names are joined with dots. */
    Map<String, String> strings() {
        Map<String, String> texts = new HashMap<>();
        flatten("", node, texts);
        return texts;
    }

    /** Returns the file-backed values found by an earlier call of {@link #strings()}. */
    Map<String, Secret> fileBackedValues() {
        return fromFiles;
    }

    /** Returns all string lists by their user-chosen names. */
    Map<String, List<String>> lists() {
        Map<String, List<String>> lists = new TreeMap<>();
        node.forEach((key, raw) -> {
            String name = String.valueOf(key);
            consumedKeys.add(name);
            if (raw instanceof List<?> elements && elements.stream().allMatch(String.class::isInstance)) {
                List<String> texts = elements.stream().map(String.class::cast).toList();
                lists.put(name, texts);
                record("*", name, raw, String.join(", ", texts));
            } else {
                report.add(pathOf(name), "must be a list of strings");
            }
        });
        return lists;
    }

    /** Reads a required, non-empty list of strings. */
    Value<List<String>> strings(ConfigKey<?> key) {
        String name = key.name();
        consumedKeys.add(name);
        Object raw = node.get(name);
        if (!(raw instanceof List<?> elements)
                || elements.isEmpty()
                || !elements.stream().allMatch(String.class::isInstance)) {
            report.add(
                    pathOf(name),
                    "must be a non-empty list of strings"
                            + (raw instanceof String ? "; add brackets, as in [\"sales.*\"]" : ""));
            return Value.missing();
        }
        List<String> texts = elements.stream().map(String.class::cast).toList();
        record(name, name, raw, String.join(", ", texts));
        return Value.of(texts);
    }

    private void record(String declaredAs, String name, Object written, String text) {
        ConfigKeys.ALL.stream()
                .filter(key -> key.path().equals(prefix + declaredAs))
                .forEach(key -> report.record(pathOf(name), key, written, text, text));
    }

    private void flatten(String prefix, Map<?, ?> nodes, Map<String, String> texts) {
        nodes.forEach((key, written) -> {
            Object raw = joinIfList(written);
            String name = prefix + key;
            consumedKeys.add(String.valueOf(key));
            if (raw instanceof Map<?, ?> nested) {
                flatten(name + ".", nested, texts);
                return;
            }
            try {
                if (texts.containsKey(name)) {
                    throw new InvalidValueException("is set twice, in nested and in dotted form; remove one");
                }
                if (raw == null) {
                    reportKey(name, "has no value; write '' for an empty one");
                    return;
                }
                if (raw instanceof List) {
                    throw new InvalidValueException("must be a single value");
                }
                String text = report.placeholders.resolve(raw.toString());
                texts.put(name, text);
                record("*", name, raw, text);
                if (PlaceholderResolver.referencesFile(raw.toString())) {
                    fromFiles.put(name, report.placeholders.secret(raw.toString(), text));
                }
            } catch (InvalidValueException problem) {
                report.add(pathOf(name), problem.problem());
            }
        });
    }

    /**
     * Builds this section's value; the result is missing if any input is. An {@link IllegalArgumentException} is
     * reported as a problem of the section.
     */
    <T> Value<T> build(Supplier<T> factory) {
        return build(path, factory);
    }

    /** Like {@link #build(Supplier)}, but reports a problem against the given key. */
    <T> Value<T> build(ConfigKey<?> key, Supplier<T> factory) {
        return build(key.path(), factory);
    }

    private <T> Value<T> build(String location, Supplier<T> factory) {
        try {
            return Value.of(factory.get());
        } catch (Value.MissingValueException reported) {
            return Value.missing();
        } catch (IllegalArgumentException e) {
            report.add(location, String.valueOf(e.getMessage()));
            return Value.missing();
        }
    }

    void reportUnknown() {
        for (Object key : node.keySet()) {
            String name = String.valueOf(key);
            if (!consumedKeys.contains(name)) {
                reportKey(name, unknownKeyMessage(name));
            }
        }
    }

    /** Never prints the value in {@code {password:secret}}, which YAML reads as part of the key. */
    private void reportKey(String name, String problem) {
        String displayed = name.replaceFirst("(?s)[:= ].*", "");
        String advice = displayed.equals(name) ? problem : "must be written name: value, with a space after the colon";
        report.add(pathOf(name), pathOf(displayed), advice);
    }

    private String unknownKeyMessage(String name) {
        if (name.contains(".") && report.knownPaths().contains(pathOf(name))) {
            return "must be nested, not joined by dots; write " + name.replace(".", ": {") + ": …"
                    + name.replaceAll("[^.]", "").replace('.', '}');
        }
        if (String.valueOf(node.get(name)).matches("(jdbc:)?postgres(ql)?:.*")
                || (path.startsWith("source") && name.matches("(?i).*(url|uri|dsn)"))) {
            return "is not known: a source " + AddressParser.URL_NOT_ALLOWED;
        }
        if (path.startsWith("source") && name.matches("(?i)db[-_]?(name)?")) {
            return "is not known; did you mean " + pathOf("database") + "?";
        }
        if (path.startsWith("inbound.") && name.matches("(?i)kafka.*|bootstrap.*|brokers?|cluster|servers")) {
            return "is not known: an inbound can read only this service's own Kafka cluster; copy the sender's"
                    + " topics into this cluster, for example with MirrorMaker";
        }
        return "is not known"
                + SpellingSuggestion.of(pathOf(name), report.knownPaths())
                        .map(suggestion -> "; did you mean " + suggestion + "?")
                        .orElse("");
    }

    private String pathOf(String name) {
        return path.isEmpty() ? name : path + "." + name;
    }

    /** A parsed configuration value, which is missing if a problem was reported for it. */
    record Value<T>(@Nullable T orNull) {

        static <T> Value<T> of(T value) {
            return new Value<>(value);
        }

        static <T> Value<T> missing() {
            return new Value<>(null);
        }

        /** Substitutes a fallback for a missing value, so that validation can continue. */
        T orElse(T other) {
            return orNull == null ? other : orNull;
        }

        /** Is empty for a key without a default that is not stated. */
        Optional<T> optional() {
            return Optional.ofNullable(orNull);
        }

        T get() {
            if (orNull == null) {
                throw new MissingValueException();
            }
            return orNull;
        }

        /** Aborts building a value whose input has already been reported as invalid. */
        static final class MissingValueException extends RuntimeException {
            private static final long serialVersionUID = 1L;

            MissingValueException() {
                super(null, null, false, false);
            }
        }
    }
}
