package io.tailrace.spring.dev;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.ContractFiles;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.config.YamlTree;
import io.tailrace.spring.settings.SettingsTree;
import io.tailrace.spring.settings.SpringSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.json.JsonWriter;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ResourceUtils;

/** The application's Tailrace settings, fitted to the local servers in the same way for both processes. Not thread-safe. */
final class LocalSettings {
    /** The child chooses the ports. */
    private static final ServersProcess.Addresses UNKNOWN =
            new ServersProcess.Addresses(1, 1, "", ServersProcess.Login.UNKNOWN);

    private final ConfigurableApplicationContext context;
    private final String defaultNamespace;
    private final SpringSettings properties;
    private final String file;
    private final Map<String, Object> given = new LinkedHashMap<>();
    private final Map<String, Integer> lines = new LinkedHashMap<>();

    LocalSettings(ConfigurableApplicationContext context, String defaultNamespace) {
        this.context = context;
        this.defaultNamespace = defaultNamespace;
        this.properties = new SpringSettings(context.getEnvironment());
        this.file = context.getEnvironment().getProperty("tailrace.config", "classpath:tailrace.yml");
        if (hasRuntime()) {
            new WithRuntime().readFile();
        }
        properties.applyTo(given);
    }

    /** Names a key with a server's address. */
    Optional<String> ownServer() {
        return Stream.of("source.host", "source.port", "source.database", "sources", "kafka.bootstrap-servers")
                .filter(key -> SettingsTree.get(given, List.of(key.split("\\.", -1))) != null)
                .map(key -> "tailrace." + key)
                .findFirst();
    }

    /** @throws StartRefused with all problems of the settings */
    String namespace() {
        return validate(childTree()).namespace().value();
    }

    /**
     * Returns the child's settings as one line of JSON.
     *
     * @throws StartRefused with all problems of the settings
     */
    String forChild() {
        Map<String, Object> root = childTree();
        String contracts = validate(root).contracts().directory();
        if (!contracts.isEmpty()) {
            // The child has another class path. It must also be replaced when a file has changed.
            root.put("x-contract-files", readContracts(contracts));
        }
        // The child writes its settings to a file. It runs no executor, and webhooks have secrets.
        SettingsTree.put(root, List.of("executor", "webhooks"), null);
        if (root.get("subscriptions") instanceof Map<?, ?> subscriptions) {
            subscriptions
                    .keySet()
                    .forEach(name -> SettingsTree.put(root, List.of("subscriptions", name, "webhook"), null));
        }
        return JsonWriter.standard().writeToString(root);
    }

    /** Connects the application's own parts, and returns the properties that this needs besides. */
    Map<String, Object> applyTo(ServersProcess.Addresses local) {
        if (hasRuntime()) {
            new WithRuntime().customize(local);
        }
        boolean executes = Binder.get(context.getEnvironment())
                .bind("tailrace.parts", Bindable.listOf(String.class))
                .orElseGet(() -> List.of("executor"))
                .stream()
                .anyMatch("executor"::equalsIgnoreCase);
        return Map.of("tailrace.namespace", namespace(), "tailrace.parts", executes ? "executor" : "");
    }

    private Map<String, Object> childTree() {
        Map<String, Object> root = new LinkedHashMap<>(given);
        root.putIfAbsent("namespace", defaultNamespace);
        fit(root, UNKNOWN);
        // The login is a token here, so the console stays on the loopback address.
        Object console = root.remove("console");
        SettingsTree.put(root, List.of("console", "port"), SettingsTree.get(console, List.of("port")));
        return root;
    }

    private static Map<String, String> readContracts(String location) {
        Map<String, String> texts = new LinkedHashMap<>();
        try {
            ContractFiles.read(location)
                    .forEach((path, content) ->
                            texts.put(path, Base64.getEncoder().encodeToString(content.array())));
        } catch (InvalidContractException e) {
            throw new StartRefused(e.problems());
        }
        return texts;
    }

    private TailraceConfig validate(Map<String, Object> root) {
        TailraceConfig config = ConfigReader.read(root, lines, new ThisMachine())
                .match(valid -> valid, problems -> {
                    throw properties.refusal(file, problems);
                });
        properties.requireKnown();
        return config;
    }

    private static void fit(Map<String, Object> root, ServersProcess.Addresses local) {
        Object source = root.get("source");
        if (root.remove("sources") instanceof List<?> sources && !sources.isEmpty()) {
            if (sources.size() > 1) {
                throw new StartRefused("the local servers have one database, and tailrace.sources names several:"
                        + " name only one in a profile for local runs and tests, or use your own servers");
            }
            source = sources.getFirst();
        }
        String port = Integer.toString(local.postgresPort());
        root.put("source", Map.of("host", "127.0.0.1", "port", port, "database", "app", "user", "postgres"));
        if (!local.login().password().isEmpty()) {
            SettingsTree.put(root, List.of("source", "password"), local.login().password());
        }
        for (String key : List.of("name", "tables")) {
            SettingsTree.put(root, List.of("source", key), SettingsTree.get(source, List.of(key)));
        }
        if (root.get("schedules") instanceof Map<?, ?> schedules) {
            schedules.keySet().forEach(name -> SettingsTree.put(root, List.of("schedules", name, "source"), null));
        }
        // The embedded broker is patched.
        root.put("kafka", Map.of("bootstrap-servers", local.kafka(), "marker-bug-warning", "false"));
        List<String> partitions = List.of("topics", "partitions");
        SettingsTree.put(root, partitions, Objects.requireNonNullElse(SettingsTree.get(root, partitions), "4"));
        SettingsTree.put(root, List.of("topics", "replication"), "1");
        SettingsTree.put(root, List.of("topics", "min-insync-replicas"), "1");
        SettingsTree.put(root, List.of("topics", "auto-create"), "true");
    }

    private boolean hasRuntime() {
        return ClassUtils.isPresent("io.tailrace.runtime.Tailrace", context.getClassLoader());
    }

    /** Uses classes that an application which only publishes lacks. */
    private final class WithRuntime {
        void readFile() {
            Resource resource = ResourceUtils.isUrl(file) ? context.getResource(file) : new FileSystemResource(file);
            // The starter reports a missing file.
            if (file.isEmpty() || !resource.exists()) {
                return;
            }
            try {
                YamlTree tree = YamlTree.parse(file, resource.getContentAsString(StandardCharsets.UTF_8));
                given.putAll(tree.root());
                lines.putAll(tree.lines());
            } catch (InvalidConfigException e) {
                throw new StartRefused(String.valueOf(e.getMessage()));
            } catch (IOException e) {
                throw new StartRefused(file + " cannot be read: " + e);
            }
        }

        void customize(ServersProcess.Addresses local) {
            ConfigCustomizer customizer = root -> fit(root, local);
            // A registered object comes after all defined beans, and so has the last word.
            context.getBeanFactory().registerSingleton("tailraceLocalSettings", customizer);
        }
    }

    private static final class ThisMachine implements Surroundings {
        @Override
        public Optional<String> variable(String name) {
            return Optional.ofNullable(System.getenv(name));
        }

        @Override
        public String file(String path) throws IOException {
            return Files.readString(Path.of(path));
        }
    }
}
