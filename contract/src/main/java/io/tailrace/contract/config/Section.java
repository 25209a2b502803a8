package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.Unreadable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one mapping of the configuration file and collects its problems. Scalars declared in {@link Keys} are parsed on
 * construction, nested sections and lists on request; any other name is reported as unknown. Problems are not thrown,
 * so that all can be reported together.
 */
final class Section {

    private final String path;

    /** The path prefix of this section's keys in {@link Keys}, such as {@code sources[].}. */
    private final String prefix;

    private final Map<String, Object> values = new HashMap<>();
    private final Map<?, ?> node;
    private final Report report;
    private final Set<String> taken = new HashSet<>();
    private final Map<String, Secret> fromFiles = new HashMap<>();

    private Section(String path, String prefix, Map<?, ?> node, Report report) {
        this.path = path;
        this.prefix = prefix;
        this.node = node;
        this.report = report;
        report.sections.add(this);
        for (Key<?> key : Keys.ALL) {
            boolean isSingleValue = !key.name().equals("*") && key.type() != ValueType.NAMES;
            boolean inherits = key.inherited() != null && !has(key.name());
            if (key.path().equals(prefix + key.name()) && isSingleValue && !inherits) {
                read(key);
            }
        }
    }

    static Section top(Map<?, ?> tree, Report report) {
        return new Section("", "", tree, report);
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

    /** The value of a key, or its default; missing if a problem was reported. */
    @SuppressWarnings("unchecked") // read() stores what the type of the key returns.
    <T extends Comparable<? super T>> Value<T> value(Key<T> key) {
        return new Value<>((T) values.get(key.name()));
    }

    /** Returns a key's value. Call only inside {@link #make}, which is aborted if the value is invalid. */
    <T extends Comparable<? super T>> T get(Key<T> key) {
        return value(key).get();
    }

    /** Like {@link #get(Key)}, but returns {@code inherited} if the key is absent. */
    <T extends Comparable<? super T>> T get(Key<T> key, T inherited) {
        return has(key.name()) ? get(key) : inherited;
    }

    /** Joins a list of strings with commas; returns any other value unchanged. */
    private static @Nullable Object joined(@Nullable Object found) {
        return found instanceof List<?> elements && elements.stream().allMatch(String.class::isInstance)
                ? String.join(",", elements.stream().map(String.class::cast).toList())
                : found;
    }

    private <T extends Comparable<? super T>> void read(Key<T> key) {
        taken.add(key.name());
        try {
            T value = key.type().reading().read(report.placeholders.fill(textOf(key)));
            if (!key.type().allows().test(value)) {
                throw new Unreadable("must be " + key.type().range());
            }
            values.put(key.name(), value);
        } catch (Unreadable problem) {
            report(key.name(), problem.problem());
        }
    }

    /** Wraps a key's resolved value in a secret that can reread its files. */
    Secret secret(String name, String text) {
        return report.placeholders.secret(String.valueOf(node.get(name)), text);
    }

    boolean namesFile(String name) {
        return Placeholders.namesFile(String.valueOf(node.get(name)));
    }

    private String textOf(Key<?> key) throws Unreadable {
        String name = key.name();
        Object found = key.type() == ValueType.COMMA_SEPARATED ? joined(node.get(name)) : node.get(name);
        if (found instanceof Map || found instanceof List) {
            throw new Unreadable("must be a single value (" + key.type().form() + ")");
        }
        if (found != null) {
            return found.toString();
        }
        if (node.containsKey(name)) {
            throw new Unreadable("has no value");
        }
        if (key.byDefault() == null) {
            throw new Unreadable("is missing");
        }
        return key.byDefault();
    }

    /** Returns a nested section, which is empty if absent. */
    Section section(String name) {
        return section(name, name);
    }

    private Section section(String name, String declaredAs) {
        taken.add(name);
        Object found = node.get(name);
        if (found != null && !(found instanceof Map)) {
            report.add(pathOf(name), "must be a section with nested keys");
        }
        return new Section(
                pathOf(name), prefix + declaredAs + ".", found instanceof Map<?, ?> map ? map : Map.of(), report);
    }

    /** The elements of a list of mappings. */
    List<Section> list(String name) {
        taken.add(name);
        Object found = node.get(name);
        if (found == null) {
            return List.of();
        }
        if (!(found instanceof List<?> elements)) {
            report.add(pathOf(name), "must be a list");
            return List.of();
        }
        List<Section> sections = new ArrayList<>();
        for (int i = 0; i < elements.size(); i++) {
            String at = pathOf(name) + "[" + i + "]";
            if (elements.get(i) instanceof Map<?, ?> map) {
                sections.add(new Section(at, prefix + name + "[].", map, report));
            } else {
                report.add(at, "must be a section with nested keys");
            }
        }
        return sections;
    }

    /** Like {@link #list}, but reports {@code problem} if the list is absent or empty. */
    List<Section> filledList(String name, String problem) {
        Object found = node.get(name);
        if (found == null || (found instanceof List<?> elements && elements.isEmpty())) {
            report(name, problem);
        }
        return list(name);
    }

    /** Returns all nested sections by their user-chosen names. */
    Map<String, Section> sections() {
        Map<String, Section> named = new TreeMap<>();
        for (Object name : node.keySet()) {
            named.put(String.valueOf(name), section(String.valueOf(name), "*"));
        }
        return named;
    }

    /** Returns all values by their user-chosen names; nested names are joined with dots. */
    Map<String, String> texts() {
        Map<String, String> texts = new HashMap<>();
        collect("", node, texts);
        return texts;
    }

    /** Returns the file-backed values found by an earlier call of {@link #texts()}. */
    Map<String, Secret> textsFromFiles() {
        return fromFiles;
    }

    /** Returns all string lists by their user-chosen names. */
    Map<String, List<String>> lists() {
        Map<String, List<String>> lists = new TreeMap<>();
        node.forEach((key, found) -> {
            String name = String.valueOf(key);
            taken.add(name);
            if (found instanceof List<?> elements && elements.stream().allMatch(String.class::isInstance)) {
                lists.put(name, elements.stream().map(String.class::cast).toList());
            } else {
                report.add(pathOf(name), "must be a list of strings");
            }
        });
        return lists;
    }

    /** Reads a required, non-empty list of strings. */
    Value<List<String>> texts(Key<?> key) {
        String name = key.name();
        taken.add(name);
        Object found = node.get(name);
        if (!(found instanceof List<?> elements)
                || elements.isEmpty()
                || !elements.stream().allMatch(String.class::isInstance)) {
            report.add(pathOf(name), "must be a non-empty list of strings");
            return Value.missing();
        }
        return Value.of(elements.stream().map(String.class::cast).toList());
    }

    private void collect(String prefix, Map<?, ?> nodes, Map<String, String> texts) {
        nodes.forEach((key, written) -> {
            Object found = joined(written);
            String name = prefix + key;
            taken.add(String.valueOf(key));
            if (found instanceof Map<?, ?> deeper) {
                collect(name + ".", deeper, texts);
                return;
            }
            try {
                if (texts.containsKey(name)) {
                    throw new Unreadable("is set twice, in nested and in dotted form; remove one");
                }
                if (found == null) {
                    throw new Unreadable("has no value; write '' for an empty one");
                }
                if (found instanceof List) {
                    throw new Unreadable("must be a single value");
                }
                String text = report.placeholders.fill(found.toString());
                texts.put(name, text);
                if (Placeholders.namesFile(found.toString())) {
                    fromFiles.put(name, report.placeholders.secret(found.toString(), text));
                }
            } catch (Unreadable problem) {
                report.add(pathOf(name), problem.problem());
            }
        });
    }

    /**
     * Builds this section's value; the result is missing if any input is. An {@link IllegalArgumentException} is
     * reported as a problem of the section.
     */
    <T> Value<T> make(Supplier<T> maker) {
        return make(path, maker);
    }

    /** Like {@link #make(Supplier)}, but reports a problem against the given key. */
    <T> Value<T> make(Key<?> key, Supplier<T> maker) {
        return make(key.path(), maker);
    }

    private <T> Value<T> make(String at, Supplier<T> maker) {
        try {
            return Value.of(maker.get());
        } catch (Value.Missing reported) {
            return Value.missing();
        } catch (IllegalArgumentException contradiction) {
            report.add(at, String.valueOf(contradiction.getMessage()));
            return Value.missing();
        }
    }

    private void reportUnknown() {
        for (Object key : node.keySet()) {
            String name = String.valueOf(key);
            if (!taken.contains(name)) {
                // In {password:secret} the value is part of the key.
                String shown = name.replaceFirst("(?s)[:= ].*", "");
                report.add(
                        pathOf(name),
                        pathOf(shown),
                        shown.equals(name)
                                ? unknown(name)
                                : "must be written key: value, with a space after the colon");
            }
        }
    }

    private String unknown(String name) {
        if (name.contains(".") && report.known.contains(pathOf(name))) {
            return "must be nested, not joined by dots; write " + name.replace(".", ": {") + ": …"
                    + name.replaceAll("[^.]", "").replace('.', '}');
        }
        if (String.valueOf(node.get(name)).matches("(jdbc:)?postgres(ql)?:.*")
                || (path.startsWith("source") && name.matches("(?i).*(url|uri|dsn)"))) {
            return "is not known: a source " + Addresses.NO_URL;
        }
        return "is not known"
                + Suggestion.of(pathOf(name), report.known)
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

        T get() {
            if (orNull == null) {
                throw new Missing();
            }
            return orNull;
        }

        /** Aborts building a value whose input has already been reported as invalid. */
        static final class Missing extends RuntimeException {
            private static final long serialVersionUID = 1L;

            Missing() {
                super(null, null, false, false);
            }
        }
    }

    /** The parsing state and problems shared by all sections of one file. */
    static final class Report {

        private final Map<String, Integer> lines;
        private final Placeholders placeholders;
        private final List<String> known;
        private final List<Section> sections = new ArrayList<>();
        private final List<Problem> problems = new ArrayList<>();

        Report(Map<String, Integer> lines, Placeholders placeholders, List<String> known) {
            this.lines = lines;
            this.placeholders = placeholders;
            this.known = known;
        }

        void add(String path, String message) {
            add(path, path, message);
        }

        void add(String path, String shown, String message) {
            Integer line = lines.get(path);
            problems.add(new Problem(shown, line == null ? OptionalInt.empty() : OptionalInt.of(line), message));
        }

        /** Returns all problems in line order; those without a line come last. */
        List<Problem> problems() {
            List.copyOf(sections).forEach(Section::reportUnknown);
            return problems.stream()
                    .sorted(Comparator.comparingInt(problem -> problem.line().orElse(Integer.MAX_VALUE)))
                    .toList();
        }
    }
}
