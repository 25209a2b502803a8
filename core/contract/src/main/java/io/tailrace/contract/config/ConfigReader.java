package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.schedule.Schedule;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Builds a {@link TailraceConfig} from a parsed configuration file, or reports all its problems. Unknown keys are
 * errors. The input is independent of YAML: mappings are {@link Map}s, sequences are {@link List}s, and other values
 * are read as strings.
 */
public final class ConfigReader {

    private ConfigReader() {}

    /**
     * Reads and validates a configuration.
     *
     * @param tree the parsed file
     * @param lines line numbers by key path, such as {@code router.routes.rules[0].topic}; may be incomplete
     * @param surroundings resolves placeholders
     */
    public static Outcome read(Map<String, ?> tree, Map<String, Integer> lines, Surroundings surroundings) {
        return read(tree, lines, surroundings, _ -> Origin.CODE);
    }

    /** @param origins tells who has stated a key, by its path */
    public static Outcome read(
            Map<String, ?> tree,
            Map<String, Integer> lines,
            Surroundings surroundings,
            Function<String, Origin> origins) {
        ParseContext report = new ParseContext(lines, surroundings, origins);
        Value<TailraceConfig> config =
                readConfig(new AutoValues(report.placeholders).without("", tree), surroundings, report);
        List<Problem> problems = report.problems();
        return problems.isEmpty() ? new Valid(config.get()) : new Invalid(problems);
    }

    /**
     * Reads a configuration that was built in code. Placeholders find no variables or files, but contracts are loaded.
     *
     * @throws IllegalStateException if the configuration is invalid
     */
    public static TailraceConfig readOrThrow(Map<String, ?> tree) {
        return read(tree, Map.of(), WithoutFiles.EMPTY).match(config -> config, problems -> {
            throw new IllegalStateException("invalid configuration: " + problems);
        });
    }

    /**
     * Adds the settings that handlers declare, wherever the configuration does not state the key. Idempotent.
     *
     * @param declared texts or lists of texts by the segments of their keys, under {@code subscriptions}, {@code
     *     limits} and {@code executor.retry-by-name}
     */
    public static Outcome complete(TailraceConfig config, Map<List<String>, Object> declared) {
        return declared.isEmpty() ? new Valid(config) : config.stated().complete(config, declared);
    }

    private static Value<TailraceConfig> readConfig(
            Map<String, Object> tree, Surroundings surroundings, ParseContext report) {
        ConfigSection root = ConfigSection.root(tree, report);
        Value<Namespace> namespace =
                root.build(ConfigKeys.NAMESPACE, () -> new Namespace(root.get(ConfigKeys.NAMESPACE)));
        Value<List<SourceConfig>> sources = SourceConfigReader.read(root);
        Value<KafkaConfig> kafka = readKafka(root.section("kafka"));
        Value<TopicsConfig> topics = readTopics(root.section("topics"), kafka);
        Value<OutboxConfig> outbox = readOutbox(root.section("outbox"));
        Value<EngineConfig> engine = readEngine(root.section("engine"));
        Map<String, ConfigSection> subscriptionSections =
                root.section("subscriptions").sections();
        Value<RouterConfig> router =
                readRouter(root.section("router"), namespace, List.copyOf(subscriptionSections.keySet()));
        ConfigSection executorSection = root.section("executor");
        Value<RetryPolicy> retry = readRetry(executorSection.section("retry"), ConfigKeys.EXECUTOR_RETRY);
        Value<HandlerSettings> handlers = new HandlerSettingsReader(retry, HandlerSettings.NONE)
                .read(executorSection, subscriptionSections, root.section("limits"));
        Value<ExecutorConfig> executor = readExecutor(executorSection, retry, handlers);
        List<Value<InboundConfig>> inbound =
                InboundReader.read(root.section("inbound"), namespace, sources, router, subscriptionSections.keySet());
        List<Value<Schedule>> schedules = SchedulesReader.read(root.section("schedules"), sources);
        Value<ContractsConfig> contracts = ContractsReader.read(root.section("contracts"), surroundings);
        Value<RedactConfig> redact = readRedact(root.section("redact"));
        Value<RetentionConfig> retention = readRetention(root.section("retention"));
        Value<VerifyConfig> verify = readVerify(root.section("verify"));
        Value<HttpConfig> http = readHttp(root.section("http"));
        Value<ConsoleConfig> console = readConsole(root.section("console"));
        return root.build(() -> new TailraceConfig(
                namespace.get(),
                sources.get(),
                kafka.get(),
                topics.get(),
                outbox.get(),
                engine.get(),
                router.get(),
                executor.get(),
                List.copyOf(handlers.get().subscriptions().values()),
                inbound.stream().map(Value::get).toList(),
                contracts.get(),
                redact.get(),
                retention.get(),
                http.get(),
                console.get(),
                verify.get(),
                schedules.stream().map(Value::get).toList(),
                List.copyOf(handlers.get().limits().values()),
                new StatedSettings(
                        tree,
                        surroundings,
                        handlers.get(),
                        new Settings(
                                report.settings,
                                sources.get().stream().map(SourceConfig::name).toList()))));
    }

    private static Value<KafkaConfig> readKafka(ConfigSection section) {
        ConfigSection child = section.section("properties");
        Map<String, String> properties = child.strings();
        Value<String> servers = section.build(
                ConfigKeys.BOOTSTRAP_SERVERS,
                () -> AddressParser.parseBrokers(section.get(ConfigKeys.BOOTSTRAP_SERVERS), properties));
        return section.build(() -> new KafkaConfig(
                servers.get(), properties, child.fileBackedValues(), section.get(ConfigKeys.MARKER_BUG_WARNING)));
    }

    private static Value<TopicsConfig> readTopics(ConfigSection section, Value<KafkaConfig> kafka) {
        KafkaConfig read = kafka.orNull();
        Map<String, String> properties = read == null ? Map.of() : read.properties();
        requireCopies(section, ConfigKeys.REPLICATION, properties, "replication.factor");
        requireCopies(section, ConfigKeys.MIN_INSYNC_REPLICAS, properties, "topic.min.insync.replicas");
        requireCopies(section, ConfigKeys.MIN_INSYNC_REPLICAS, properties, "min.insync.replicas");
        return section.build(() -> new TopicsConfig(
                section.get(ConfigKeys.PARTITIONS),
                section.get(ConfigKeys.REPLICATION),
                section.get(
                        ConfigKeys.MIN_INSYNC_REPLICAS,
                        Math.min(section.get(ConfigKeys.MIN_INSYNC_REPLICAS), section.get(ConfigKeys.REPLICATION))),
                section.get(ConfigKeys.AUTO_CREATE),
                Math.toIntExact(section.get(ConfigKeys.MAX_MESSAGE_BYTES)),
                section.get(ConfigKeys.RAW_RETENTION),
                section.get(ConfigKeys.HISTORY)));
    }

    /** Tailrace ignores the Kafka property, so a default must not give less durability than the property asks for. */
    private static void requireCopies(
            ConfigSection topics, ConfigKey<Integer> key, Map<String, String> properties, String property) {
        String asked = properties.getOrDefault(property, "").strip();
        if (!topics.has(key.name()) && asked.matches("[0-9]{1,9}") && Integer.parseInt(asked) > topics.get(key)) {
            topics.report(
                    "would get fewer replicas than kafka.properties.%s asks for, which Tailrace ignores; set %s instead"
                            .formatted(property, key.path()));
        }
    }

    private static Value<OutboxConfig> readOutbox(ConfigSection section) {
        return section.build(() -> new OutboxConfig(section.get(ConfigKeys.OUTBOX_MODE)));
    }

    private static Value<EngineConfig> readEngine(ConfigSection section) {
        return section.build(() -> new EngineConfig(
                section.value(ConfigKeys.POLL_INTERVAL).optional(),
                section.get(ConfigKeys.MAX_BATCH_SIZE),
                section.get(ConfigKeys.MAX_QUEUE_SIZE),
                section.get(ConfigKeys.MAX_QUEUE_BYTES),
                section.get(ConfigKeys.HEARTBEAT_INTERVAL),
                section.get(ConfigKeys.ENGINE_STOP_TIMEOUT)));
    }

    private static Value<RouterConfig> readRouter(
            ConfigSection section, Value<Namespace> namespace, List<String> subscriptions) {
        Value<RetryPolicy> retry = readRetry(section.section("retry"), ConfigKeys.ROUTER_RETRY);
        Value<RoutesConfig> routes = RoutesReader.read(section.section("routes"), namespace, retry, subscriptions);
        return section.build(() -> new RouterConfig(
                routes.get(),
                retry.get(),
                section.value(ConfigKeys.COMMIT_INTERVAL).optional(),
                section.get(ConfigKeys.THREADS),
                Path.of(section.get(ConfigKeys.STATE_DIRECTORY)),
                section.get(ConfigKeys.INSTANCE_ID),
                section.get(ConfigKeys.STREAMS_ERROR_HEADERS)));
    }

    static Value<RetryPolicy> readRetry(ConfigSection section, ConfigKeys.RetryKeys keys) {
        return readRetry(section, keys, Value.of(keys.defaultValue()));
    }

    /** Reads a retry policy; absent keys are inherited from the parent policy. */
    static Value<RetryPolicy> readRetry(ConfigSection section, ConfigKeys.RetryKeys keys, Value<RetryPolicy> parent) {
        RetryPolicy inherited = parent.orElse(keys.defaultValue());
        return section.build(() -> new RetryPolicy(
                section.get(keys.base(), inherited.base()),
                section.get(keys.cap(), inherited.cap()),
                section.get(keys.maxAttempts(), inherited.maxAttempts())));
    }

    private static Value<ExecutorConfig> readExecutor(
            ConfigSection section, Value<RetryPolicy> retry, Value<HandlerSettings> handlers) {
        Map<String, String> switchedOff = readSwitchedOff(section, RowName::command);
        Map<String, Value<WebhookConfig>> webhooks = new HashMap<>();
        section.section("webhooks").sections().forEach((name, child) -> webhooks.put(name, readWebhook(child)));
        return section.build(() -> new ExecutorConfig(
                section.get(ConfigKeys.WORKERS),
                retry.get(),
                handlers.orElse(HandlerSettings.NONE).retryByName(),
                section.get(ConfigKeys.HANDLER_TIMEOUT),
                section.get(ConfigKeys.ON_MISSING_HANDLER),
                section.get(ConfigKeys.EXECUTOR_STOP_TIMEOUT),
                switchedOff,
                section.get(ConfigKeys.EXTERNAL_LEASE),
                valuesOf(webhooks),
                new DeadLetterPolicy(
                        readOnDeadLetter(section, ConfigKeys.EXECUTOR_ON_DEAD_LETTER)
                                .get(),
                        handlers.orElse(HandlerSettings.NONE).onDeadLetterByName()),
                readMissingHandlerTimeout(section),
                section.value(ConfigKeys.EXTERNAL_WORKERS).optional().stream()
                        .mapToInt(Integer::intValue)
                        .findAny()));
    }

    static Map<String, String> readSwitchedOff(ConfigSection parent, Function<String, RowName.Verdict> parser) {
        ConfigSection section = parent.section("switched-off");
        Map<String, String> reasons = section.strings();
        reasons.keySet().forEach(name -> section.requireMatchable(name, name, parser));
        return reasons;
    }

    /** A stated {@code halt-key} also stops the keys that the default excepts. */
    static Value<OnDeadLetter> readOnDeadLetter(ConfigSection section, ConfigKey<OnDeadLetter> key) {
        return section.has(key.name()) ? section.value(key) : Value.of(OnDeadLetter.AUTO);
    }

    /** A configuration that states {@code on-missing-handler} alone asks for that treatment at once. */
    static Duration readMissingHandlerTimeout(ConfigSection section) {
        ConfigKey<MissingHandler> policy = ConfigKeys.ON_MISSING_HANDLER;
        ConfigKey<Duration> timeout = ConfigKeys.MISSING_HANDLER_TIMEOUT;
        if (section.has(timeout.name()) && section.get(policy) == MissingHandler.WAIT) {
            section.report(timeout.name(), "has no effect with on-missing-handler: wait; remove one of the two");
        }
        return section.get(
                timeout, section.has(policy.name()) ? Duration.ZERO : ExecutorConfig.MISSING_HANDLER_TIMEOUT);
    }

    static Value<WebhookConfig> readWebhook(ConfigSection section) {
        Map<String, Secret> headers = section.section("headers").strings().entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, header -> Secret.of(header.getValue())));
        Optional<Secret> secret = readWebhookSecret(section, headers.keySet());
        boolean sendOrigin = section.derive(
                ConfigKeys.WEBHOOK_SEND_ORIGIN,
                section.value(ConfigKeys.WEBHOOK_SEND_ORIGIN)
                        .orElse(section.value(ConfigKeys.WEBHOOK_ALLOW_PRIVATE).orElse(false)));
        return section.build(() -> new WebhookConfig(
                section.path(),
                Secret.of(section.get(ConfigKeys.WEBHOOK_URL)),
                section.get(ConfigKeys.WEBHOOK_TIMEOUT),
                section.get(ConfigKeys.WEBHOOK_CONNECT_TIMEOUT),
                section.get(ConfigKeys.WEBHOOK_RETRY_AFTER),
                section.get(ConfigKeys.WEBHOOK_ALLOW_PRIVATE),
                headers,
                secret,
                sendOrigin,
                // An invalid value is reported already, and must not hide a problem of the URL.
                section.value(ConfigKeys.WEBHOOK_SERVER_ERRORS).orElse(WebhookConfig.ServerErrors.FAIL)));
    }

    private static Optional<Secret> readWebhookSecret(ConfigSection section, Set<String> headers) {
        String name = ConfigKeys.WEBHOOK_SECRET.name();
        String text = section.value(ConfigKeys.WEBHOOK_SECRET).orNull();
        // An empty file or variable is a mistake, and would leave the requests unsigned.
        if (text == null || (text.isEmpty() && !section.isReference(name))) {
            return Optional.empty();
        }
        try {
            var _ = WebhookConfig.signingKeys(text);
        } catch (IllegalArgumentException e) {
            section.report(name, String.valueOf(e.getMessage()));
        }
        headers.stream()
                .filter(header -> header.matches("(?i)webhook-(id|timestamp|signature)"))
                .forEach(header ->
                        section.report("headers." + header, "would replace a part of the signature; remove it"));
        return Optional.of(section.secret(name, text));
    }

    private static Value<RedactConfig> readRedact(ConfigSection section) {
        ConfigSection ofEvents = section.section("events");
        Map<String, List<String>> events = ofEvents.lists();
        events.keySet().forEach(name -> ofEvents.requireMatchable(name, name, RowName::event));
        Map<String, List<String>> commands = section.section("commands").lists();
        return section.build(() -> new RedactConfig(events, commands, section.get(ConfigKeys.SCRUB)));
    }

    private static Value<RetentionConfig> readRetention(ConfigSection section) {
        return section.build(() -> new RetentionConfig(
                section.get(ConfigKeys.RETENTION_DONE),
                section.get(ConfigKeys.RETENTION_DEAD),
                section.get(ConfigKeys.RETENTION_EVERY)));
    }

    private static Value<VerifyConfig> readVerify(ConfigSection section) {
        return section.build(() ->
                new VerifyConfig(section.get(ConfigKeys.VERIFY_EVERY), section.get(ConfigKeys.VERIFY_MAX_RECORDS)));
    }

    private static Value<HttpConfig> readHttp(ConfigSection section) {
        return section.build(() -> new HttpConfig(
                section.get(ConfigKeys.HTTP_ENABLED),
                section.get(ConfigKeys.HTTP_HOST),
                section.get(ConfigKeys.HTTP_PORT)));
    }

    private static Value<ConsoleConfig> readConsole(ConfigSection section) {
        ConfigSection child = section.section("users");
        Map<String, Secret> users = new HashMap<>();
        child.strings().forEach((name, password) -> {
            // Nested keys would become users, such as "operator.role" with the password "admin".
            if (!child.has(name)) {
                child.report("each user must be a single value, written name: password");
            }
            users.put(name, Secret.of(password));
        });
        return section.build(() -> new ConsoleConfig(
                section.get(ConfigKeys.CONSOLE_ENABLED),
                section.get(ConfigKeys.CONSOLE_HOST),
                section.get(ConfigKeys.CONSOLE_PORT),
                section.get(ConfigKeys.CONSOLE_READ_ONLY),
                section.get(ConfigKeys.CONSOLE_SHOW_PAYLOADS),
                users));
    }

    static <T> Map<String, T> valuesOf(Map<String, Value<T>> values) {
        Map<String, T> all = new HashMap<>();
        values.forEach((name, value) -> all.put(name, value.get()));
        return all;
    }

    /** The result of reading a configuration: the configuration or its problems. */
    public sealed interface Outcome {
        /** Applies the first function to a valid configuration, or the second to the problems. */
        <T> T match(Function<TailraceConfig, T> read, Function<List<Problem>, T> refused);
    }

    record WithoutFiles(Function<String, Optional<String>> variables) implements Surroundings {
        static final WithoutFiles EMPTY = new WithoutFiles(_ -> Optional.empty());

        @Override
        public Optional<String> variable(String name) {
            return variables.apply(name);
        }

        @Override
        public String file(String path) throws IOException {
            throw new IOException("a configuration built in code cannot refer to files");
        }
    }

    record Valid(TailraceConfig readConfig) implements Outcome {
        @Override
        public <T> T match(Function<TailraceConfig, T> read, Function<List<Problem>, T> refused) {
            return read.apply(readConfig);
        }
    }

    record Invalid(List<Problem> problems) implements Outcome {
        @Override
        public <T> T match(Function<TailraceConfig, T> read, Function<List<Problem>, T> refused) {
            return refused.apply(problems);
        }
    }
}
