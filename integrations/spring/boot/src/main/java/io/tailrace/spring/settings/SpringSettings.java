package io.tailrace.spring.settings;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.AutoValues;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.KeyDefinition;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * The configuration keys that Spring's environment sets. They are read once, and then laid over the optional file. As
 * in Boot, sections are merged, while a list comes from one property source alone. Immutable.
 */
public final class SpringSettings {
    /** The required keys, for a configuration with which nothing connects. */
    public static final Map<String, Object> DUMMIES = Map.of(
            "namespace", "unused",
            "source", Map.of("database", "unused", "user", "unused"),
            "kafka", Map.of("bootstrap-servers", "unused.invalid:9092"));

    private static final System.Logger LOG = System.getLogger(SpringSettings.class.getName());

    /**
     * Stands for a value whose placeholder Spring cannot resolve. It is invalid for every key, and so is reported only if
     * no profile, test or service connection replaces it.
     */
    private static final String UNRESOLVED = "${";

    private static final Map<String, String> ADVICE_IF_MISSING = Map.of(
            "namespace", "; choose a name such as shop, with which the names of topics begin",
            "kafka.bootstrap-servers", "; set it, or spring.kafka.bootstrap-servers");

    private final ConfigurableEnvironment environment;

    /** The last one has the highest precedence. */
    private final List<Setting> settings = new ArrayList<>();

    private final List<String> unknown = new ArrayList<>();

    /** One property. A null value restores the key's default. */
    private record Setting(
            Property property, List<Object> path, @Nullable Object value) {
        String key() {
            return path.stream().map(Object::toString).collect(Collectors.joining("."));
        }

        /** Returns the path of the outermost list that this is part of, or else its own path. */
        List<Object> replaces() {
            return path.stream().takeWhile(String.class::isInstance).toList();
        }

        /** Returns {@link #replaces} in a form that is the same for all spellings. */
        String target() {
            return PropertyNames.uniform(
                    replaces().stream().map(Object::toString).collect(Collectors.joining()));
        }
    }

    private record Property(PropertySource<?> source, String name) {
        boolean isVariable() {
            return source instanceof SystemEnvironmentPropertySource && name.matches("(?i)tailrace_.*");
        }

        /** The process has variables for other purposes, such as TAILRACE_JAVA_OPTS. */
        boolean mayBeUnknown() {
            return source instanceof SystemEnvironmentPropertySource
                    || source.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        }

        @Nullable
        Origin origin() {
            return OriginLookup.getOrigin(source, name);
        }

        String place() {
            if (isVariable()) {
                return "environment variable " + name;
            }
            return origin() instanceof TextResourceOrigin text ? text.toString() : source.getName();
        }
    }

    public SpringSettings(ConfigurableEnvironment environment) {
        this.environment = environment;
        environment.getPropertySources().forEach(this::readSource);
    }

    private void readSource(PropertySource<?> source) {
        if (source instanceof CompositePropertySource composite) {
            composite.getPropertySources().forEach(this::readSource);
        } else if (!ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
            settings.addAll(
                    0,
                    namesIn(source).stream()
                            .map(name -> new Property(source, name))
                            .filter(property ->
                                    property.isVariable() || property.name().matches("(?is)tailrace\\..*"))
                            .flatMap(property -> read(property).stream())
                            .toList());
        }
    }

    private static List<String> namesIn(PropertySource<?> source) {
        if (source instanceof EnumerablePropertySource<?> listed) {
            return Arrays.asList(listed.getPropertyNames());
        }
        return PropertyNames.KEYS.stream()
                .map(key -> PropertyNames.PREFIX + key.path())
                .filter(name -> name.matches("[a-z.-]+") && source.containsProperty(name))
                .toList();
    }

    private Optional<Setting> read(Property property) {
        String name = property.name();
        Optional<PropertyNames.Match> match = PropertyNames.find(name, property.isVariable());
        if (match.isPresent() && SpringKeys.ALL.contains(match.get().key())) {
            return Optional.empty();
        }
        Object value = Objects.requireNonNullElse(property.source().getProperty(name), "");
        // Kubernetes sets TAILRACE_CONSOLE_PORT to the address of a service named tailrace-console.
        if (name.endsWith("_PORT") && value.toString().matches("(tcp|udp|sctp)://.*")) {
            return Optional.empty();
        }
        if (match.isPresent()) {
            return match.map(found -> new Setting(property, found.path(), convert(found, property, value)));
        }
        boolean isSection = PropertyNames.isSection(name);
        if (isSection && value.toString().matches("|\\{}|\\[]")) {
            return PropertyNames.findList(name).map(path -> new Setting(property, path, null));
        }
        if (!property.mayBeUnknown()) {
            // YAML reads {password:secret} as a name.
            String displayed = name.replaceFirst("(?s)[:=\\s].*", "");
            String problem = isSection ? "must be a section with nested settings" : describeUnknown(name, displayed);
            unknown.add("%s: %s (%s)".formatted(displayed, problem, property.place()));
        }
        return Optional.empty();
    }

    private static String describeUnknown(String name, String displayed) {
        if (!displayed.equals(name)) {
            return "must be written name: value, with a space after the colon";
        }
        // Boot flattens YAML, which loses empty values and tells no dot in a name from nesting.
        if (name.matches("tailrace\\.schedules\\.[^.]+\\.payload[.\\[].*")) {
            return "is part of a payload; among Spring's properties, write the payload as JSON in quotes";
        }
        return "is not known"
                + PropertyNames.suggest(name)
                        .map(known -> "; did you mean " + known + "?")
                        .orElse("");
    }

    private @Nullable Object convert(PropertyNames.Match match, Property property, Object value) {
        KeyDefinition key = match.key();
        String written = PropertyValues.asWritten(key, value, property.origin());
        boolean isList = key.kind() == KeyDefinition.Kind.LIST;
        try {
            if (isList) {
                String text = environment.resolveRequiredPlaceholders(written);
                return match.path().getLast() instanceof Integer
                        ? text
                        : Arrays.stream(text.split(",", -1))
                                .map(String::strip)
                                .filter(each -> !each.isEmpty())
                                .toList();
            }
            String text = PropertyValues.translate(key, PropertyValues.resolve(written, environment));
            return text.isEmpty() && key.kind() != KeyDefinition.Kind.TEXT ? null : text;
        } catch (IllegalArgumentException unresolved) {
            // Any text would be a valid element of a list.
            return isList ? Map.of(UNRESOLVED, "") : UNRESOLVED;
        }
    }

    /** Returns the properties that are set, without those that only Spring has. */
    public List<String> names() {
        return settings.stream()
                .map(setting -> PropertyNames.PREFIX + setting.key())
                .distinct()
                .toList();
    }

    /** Overrides the keys of a file. A variable may be meant for another program, so it replaces no value of the file. */
    public void applyTo(Map<String, Object> root) {
        // The file's auto silences no variable. A property's auto takes the file's value away, and then goes too.
        AutoValues.removeFrom(root);
        Map<String, Object> file = new HashMap<>(root);
        Set<List<Object>> replaced = new HashSet<>();
        for (Setting given : settings) {
            Property property = given.property();
            Setting setting = given;
            if (property.isVariable()) {
                if (!file.isEmpty() && yieldsToFile(given, file)) {
                    continue;
                }
                setting = new Setting(property, SettingsTree.spelledAsIn(root, given.path()), given.value());
            }
            if (replaced.add(List.of(property.source(), setting.replaces()))) {
                SettingsTree.put(root, setting.replaces(), null);
            }
            SettingsTree.put(root, setting.path(), setting.value());
        }
        AutoValues.removeFrom(root);
    }

    /** Returns where the property stands that has set a key, such as {@code sources[0].host}. */
    public String placeOf(String key) {
        return settings.stream()
                .filter(setting -> PropertyNames.uniform(setting.key().replaceFirst("\\.\\d+$", ""))
                        .equals(PropertyNames.uniform(key)))
                .reduce((_, later) -> later)
                .map(setting -> setting.property().place())
                .orElse("");
    }

    /** Logs what becomes of the variable, without its value, which may be a secret. */
    private boolean yieldsToFile(Setting variable, Map<String, Object> file) {
        String name = variable.property().name();
        String text = file.toString();
        if (text.contains("${" + name + "}") || text.contains("${" + name + ":")) {
            return true;
        }
        if (settings.stream()
                .anyMatch(other ->
                        !other.property().isVariable() && other.target().equals(variable.target()))) {
            return false;
        }
        boolean isAmongSources = variable.key().startsWith("source.") && file.containsKey("sources");
        Object stated = SettingsTree.find(file, isAmongSources ? "sources" : variable.target());
        if (stated == null) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "The environment variable %s sets %s, which the configuration file leaves out."
                            .formatted(name, variable.key()));
        } else if (!stated.equals(variable.value())
                && !stated.equals(variable.property().source().getProperty(name))) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The environment variable %s is ignored, because the configuration file decides %s. To use it, write ${%1$s} there."
                            .formatted(name, variable.key()));
        }
        return stated != null;
    }

    /** Reads the tables and the outbox mode, which is all that a client needs. The other settings are dummies. */
    public TailraceConfig forClient() {
        return withDummies(List.of(List.of("outbox")));
    }

    /**
     * Like {@link #forClient}, with the secrets of {@code redact} and of the contracts. An application may have its contracts
     * only for tests, and lack the library or the files here.
     */
    public TailraceConfig forSecrets() {
        TailraceConfig listed = withDummies(List.of(List.of("redact")));
        try {
            return withDummies(List.of(List.of("redact"), List.of("contracts", "directory")));
        } catch (RuntimeException e) {
            System.getLogger(SpringSettings.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "The secrets that the contracts declare are not stored by this application: "
                                    + e.getMessage());
            return listed;
        }
    }

    /** Like {@link #forClient}, with the contracts against which a test checks events. */
    public TailraceConfig forTest() {
        return withDummies(
                List.of(List.of("outbox"), List.of("contracts", "directory"), List.of("contracts", "rounding")));
    }

    private TailraceConfig withDummies(List<List<String>> kept) {
        Map<String, Object> all = new HashMap<>();
        applyTo(all);
        Map<String, Object> root = new HashMap<>(DUMMIES);
        Object source =
                all.containsKey("source") ? all.get("source") : SettingsTree.get(all, List.<Object>of("sources", 0));
        SettingsTree.put(root, List.of("source", "tables"), SettingsTree.get(source, List.of("tables")));
        kept.forEach(path -> SettingsTree.put(root, path, SettingsTree.get(all, path)));
        return validate(root);
    }

    private TailraceConfig validate(Map<String, Object> root) {
        TailraceConfig config = ConfigReader.read(root, Map.of(), new OnlyFiles())
                .match(valid -> valid, problems -> {
                    throw refusal("", problems);
                });
        requireKnown();
        return config;
    }

    /** Whether a property is no key. */
    public boolean hasUnknown() {
        return !unknown.isEmpty();
    }

    /** Throws {@link StartRefused} if a property is no key. */
    public void requireKnown() {
        if (hasUnknown()) {
            throw refusal("", List.of());
        }
    }

    /** Lists the unknown properties and the given problems, each with the place where it was set. */
    public StartRefused refusal(String file, List<Problem> problems) {
        return refusal(file, problems, List.of());
    }

    /** Also lists other problems of the application. */
    public StartRefused refusal(String file, List<Problem> problems, List<String> others) {
        List<String> lines = new ArrayList<>(unknown);
        problems.forEach(problem -> lines.add(describe(file, problem)));
        lines.addAll(others);
        return new StartRefused("%s %s%n  %s"
                .formatted(
                        others.isEmpty() ? "the settings have" : "the application has",
                        lines.size() == 1 ? "1 problem" : lines.size() + " problems",
                        String.join(System.lineSeparator() + "  ", lines)));
    }

    private String describe(String file, Problem problem) {
        String key = problem.key().replace("[", ".").replace("]", "");
        String name = key.isEmpty() ? "" : PropertyNames.PREFIX + problem.key() + ": ";
        List<Setting> within = settings.stream()
                .filter(setting -> setting.key().startsWith(key + ".")
                        || PropertyNames.uniform(setting.key()).equals(PropertyNames.uniform(key)))
                .toList();
        if (problem.message().equals(Problem.MISSING)) {
            return name + problem.message() + ADVICE_IF_MISSING.getOrDefault(key, "");
        }
        if (within.isEmpty()) {
            return problem.line().isPresent() ? file + ", " + problem : name + problem.message();
        }
        Setting last = within.getLast();
        String place = last.property().place();
        if (within.stream().anyMatch(setting -> !setting.replaces().equals(last.replaces()))) {
            return "%s%s (near %s)".formatted(name, problem.message(), place);
        }
        boolean isUnresolved = within.stream()
                .filter(setting ->
                        setting.property().source().equals(last.property().source()))
                .anyMatch(setting -> UNRESOLVED.equals(setting.value()) || setting.value() instanceof Map);
        return "%s%s (%s)"
                .formatted(name, isUnresolved ? "has a placeholder without a value" : problem.message(), place);
    }

    /** Spring has resolved the variables already. */
    private static final class OnlyFiles implements Surroundings {
        @Override
        public Optional<String> variable(String name) {
            return Optional.empty();
        }

        @Override
        public String file(String path) throws IOException {
            return Files.readString(Path.of(path));
        }
    }
}
