package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.AutoValues;
import io.tailrace.contract.config.Origin;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.ConfigLayers;
import io.tailrace.runtime.config.ConfigLayers.Layer;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.parts.RunningParts;
import io.tailrace.spring.settings.SettingsTree;
import io.tailrace.spring.settings.SpringSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.util.ResourceUtils;

/**
 * Assembles the configuration from the optional file, Spring's properties, the customizer beans, and defaults that
 * follow from Spring's own settings, in this order. Thread-safe.
 */
final class ConfigLoader {
    private static final System.Logger LOG = System.getLogger(ConfigLoader.class.getName());
    private static final List<String> STOP_TIMEOUT = List.of("executor", "stop-timeout");
    private static final String SHUTDOWN_PROPERTY = "spring.lifecycle.timeout-per-shutdown-phase";
    private static final String CONNECTION_CUSTOMIZERS = TailraceAdaptersAutoConfiguration.class.getName();
    private static final Duration LONGEST_STOP = Duration.ofMinutes(5);
    private static final Duration SPRINGS_SHUTDOWN_PHASE = Duration.ofSeconds(30);

    private final ConfigurableApplicationContext context;
    private final SpringSettings settings;

    /** Null if the application builds the configuration itself. */
    private volatile @Nullable Map<String, Object> loaded;

    ConfigLoader(ConfigurableApplicationContext context) {
        this.context = context;
        this.settings = new SpringSettings(context.getEnvironment());
    }

    Tailrace.Builder load(String location, List<ConfigCustomizer> customizers) throws IOException {
        try {
            List<Layer> layers = new ArrayList<>();
            layers.add(new Layer(settings::applyTo, key -> new Origin(Origin.Kind.SPRING, settings.placeOf(key))));
            for (ConfigCustomizer customizer : customizers) {
                boolean isConnection = customizer.getClass().getName().startsWith(CONNECTION_CUSTOMIZERS);
                layers.add(new Layer(
                        root -> customize(root, customizer),
                        isConnection
                                ? ConfigLoader::springsOwn
                                : Layer.inCode(customizer).origin()));
            }
            layers.add(new Layer(
                    root -> {
                        addDefaults(root);
                        loaded = root;
                    },
                    ConfigLoader::springsOwn));
            Tailrace.Builder builder = read(location, new ConfigLayers(layers));
            List<String> others = new EarlyCheck(context).problems(builder.config(), settings.hasUnknown());
            if (settings.hasUnknown() || !others.isEmpty()) {
                throw settings.refusal(location, List.of(), others);
            }
            return builder;
        } catch (InvalidConfigException invalid) {
            Problem whole = new Problem("", OptionalInt.empty(), String.valueOf(invalid.getMessage()));
            List<Problem> problems = invalid.problems().isEmpty() ? List.of(whole) : invalid.problems();
            Map<String, Object> root = loaded;
            TailraceConfig valid = root == null ? null : EarlyCheck.validPart(root, problems);
            throw settings.refusal(location, problems, new EarlyCheck(context).problems(valid, true));
        }
    }

    /** Returns the origin of a key that follows from Spring's own settings. */
    private static Origin springsOwn(String key) {
        String place = key.startsWith("kafka.") ? "the connection to Kafka" : "the DataSource";
        return new Origin(Origin.Kind.SPRING, key.startsWith("executor.") ? SHUTDOWN_PROPERTY : place);
    }

    /** Shows a customizer the pool's login as texts. The login goes on following the pool unless the customizer changes it. */
    private static void customize(Map<String, Object> root, ConfigCustomizer customizer) {
        Map<List<String>, Secret> following = new HashMap<>();
        Map<List<String>, String> shown = new HashMap<>();
        for (List<String> path : List.of(List.of("source", "user"), List.of("source", "password"))) {
            if (SettingsTree.get(root, path) instanceof Secret secret) {
                following.put(path, secret);
                if (!secret.reveal().isEmpty()) {
                    shown.put(path, secret.reveal().replace("${", "$${"));
                }
                SettingsTree.put(root, path, shown.get(path));
            }
        }
        customizer.customize(root);
        AutoValues.removeFrom(root);
        if (following.keySet().stream()
                .allMatch(path -> Objects.equals(shown.get(path), SettingsTree.get(root, path)))) {
            following.forEach((path, secret) -> SettingsTree.put(root, path, secret));
        }
    }

    /** Runs the {@link EarlyCheck} for an application that builds the configuration itself. */
    void checkUnlessLoaded() {
        List<String> problems = loaded == null ? new EarlyCheck(context).problems(null, false) : List.of();
        if (!problems.isEmpty()) {
            throw settings.refusal("", List.of(), problems);
        }
    }

    private Tailrace.Builder read(String location, ConfigCustomizer all) throws IOException {
        // A plain path is a file, as $TAILRACE_CONFIG is for the command line.
        Resource file =
                ResourceUtils.isUrl(location) ? context.getResource(location) : new FileSystemResource(location);
        if (location.isEmpty() || (!file.exists() && !context.getEnvironment().containsProperty("tailrace.config"))) {
            return Tailrace.builder(ConfigFile.read("properties", "{}", all));
        }
        if (!file.exists()) {
            // The variable may have been exported for the command line, by someone who has never set the property.
            String variable = context.getEnvironment().getProperty("TAILRACE_CONFIG");
            String remedy = location.equals(variable)
                    ? "Spring reads the variable TAILRACE_CONFIG as tailrace.config, so unset that variable, or set it"
                    : "set tailrace.config";
            throw new StartRefused(location + " does not exist: " + remedy + " to a file or a classpath: location");
        }
        return file.isFile()
                ? Tailrace.builder(file.getFile().toPath(), all)
                : Tailrace.builder(ConfigFile.read(location, file.getContentAsString(StandardCharsets.UTF_8), all));
    }

    private void addDefaults(Map<String, Object> root) {
        Binder binder = Binder.get(context.getEnvironment());
        SpringConnections.addJdbcOfPool(root, () -> DatabaseChoice.dataSource(context));
        SpringConnections.addKafkaOfProperties(root, binder);
        if (SettingsTree.get(root, STOP_TIMEOUT) == null) {
            Duration phase = binder.bind(SHUTDOWN_PROPERTY, Duration.class).orElseGet(() -> SPRINGS_SHUTDOWN_PHASE);
            long millis = Math.max(phase.minus(RunningParts.STOP_OVERHEAD).toMillis(), phase.toMillis() / 2);
            SettingsTree.put(root, STOP_TIMEOUT, Math.min(millis, LONGEST_STOP.toMillis()) + "ms");
        }
    }

    /** Whether the application has chosen the value at this path. */
    boolean isSet(List<String> path) {
        Map<String, Object> root = loaded;
        return root == null || SettingsTree.get(root, path) != null;
    }

    /** Logs the properties that have no effect in this application. */
    void warnOfUnused() {
        boolean isReplaced = loaded == null;
        List<String> unused = settings.names().stream()
                .filter(name -> isReplaced || name.matches("tailrace\\.(http\\.|console\\.(host|port|users)).*"))
                .toList();
        if (!unused.isEmpty()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The properties {0} have no effect, because {1}.",
                    unused,
                    isReplaced ? "the application has its own Tailrace.Builder bean" : "embedded parts open no port");
        }
    }
}
