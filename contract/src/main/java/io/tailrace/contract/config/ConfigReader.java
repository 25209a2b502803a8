package io.tailrace.contract.config;

import io.tailrace.contract.config.Section.Value;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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
        Section.Report report = new Section.Report(lines, new Placeholders(surroundings), knownPaths());
        Section top = Section.top(tree, report);
        Value<TailraceConfig> config = config(top);
        List<Problem> problems = report.problems();
        return problems.isEmpty() ? new Read(config.get()) : new Refused(problems);
    }

    private static Value<TailraceConfig> config(Section top) {
        Value<Namespace> namespace = top.make(Keys.NAMESPACE, () -> new Namespace(top.get(Keys.NAMESPACE)));
        Value<List<SourceConfig>> sources = SourceReader.read(top);
        Value<KafkaConfig> kafka = kafka(top.section("kafka"));
        Value<TopicsConfig> topics = topics(top.section("topics"));
        Value<OutboxConfig> outbox = outbox(top.section("outbox"));
        Value<EngineConfig> engine = engine(top.section("engine"));
        Map<String, Section> subscribed = top.section("subscriptions").sections();
        Value<RouterConfig> router = router(top.section("router"), namespace, List.copyOf(subscribed.keySet()));
        Value<ExecutorConfig> executor = executor(top.section("executor"));
        List<Value<SubscriptionConfig>> subscriptions = new ArrayList<>();
        subscribed.forEach((called, section) -> subscriptions.add(subscription(called, section)));
        Value<RedactConfig> redact = redact(top.section("redact"));
        Value<RetentionConfig> retention = retention(top.section("retention"));
        Value<HttpConfig> http = http(top.section("http"));
        return top.make(() -> new TailraceConfig(
                namespace.get(),
                sources.get(),
                kafka.get(),
                topics.get(),
                outbox.get(),
                engine.get(),
                router.get(),
                executor.get(),
                subscriptions.stream().map(Value::get).toList(),
                redact.get(),
                retention.get(),
                http.get()));
    }

    private static Value<KafkaConfig> kafka(Section section) {
        Section below = section.section("properties");
        Map<String, String> properties = below.texts();
        Value<String> servers = section.make(
                Keys.BOOTSTRAP_SERVERS, () -> Addresses.brokers(section.get(Keys.BOOTSTRAP_SERVERS), properties));
        return section.make(() -> new KafkaConfig(servers.get(), properties, below.textsFromFiles()));
    }

    private static Value<TopicsConfig> topics(Section section) {
        return section.make(() -> new TopicsConfig(
                section.get(Keys.PARTITIONS),
                section.get(Keys.REPLICATION),
                section.get(Keys.MIN_INSYNC_REPLICAS),
                section.get(Keys.AUTO_CREATE),
                Math.toIntExact(section.get(Keys.MAX_MESSAGE_BYTES)),
                section.get(Keys.RAW_RETENTION)));
    }

    private static Value<OutboxConfig> outbox(Section section) {
        return section.make(() -> new OutboxConfig(section.get(Keys.OUTBOX_MODE)));
    }

    private static Value<EngineConfig> engine(Section section) {
        return section.make(() -> new EngineConfig(
                section.get(Keys.POLL_INTERVAL),
                section.get(Keys.MAX_BATCH_SIZE),
                section.get(Keys.MAX_QUEUE_SIZE),
                section.get(Keys.MAX_QUEUE_BYTES),
                section.get(Keys.HEARTBEAT_INTERVAL),
                section.get(Keys.ENGINE_STOP_TIMEOUT)));
    }

    private static Value<RouterConfig> router(Section section, Value<Namespace> namespace, List<String> subscriptions) {
        Value<RetryPolicy> retry = retry(section.section("retry"), Keys.ROUTER_RETRY);
        Value<RoutesConfig> routes = RoutesReader.read(section.section("routes"), namespace, retry, subscriptions);
        return section.make(() -> new RouterConfig(
                routes.get(),
                retry.get(),
                section.get(Keys.GUARANTEE),
                section.get(Keys.COMMIT_INTERVAL),
                section.get(Keys.THREADS),
                Path.of(section.get(Keys.STATE_DIRECTORY)),
                section.get(Keys.INSTANCE_ID),
                section.get(Keys.STREAMS_ERROR_HEADERS)));
    }

    private static Value<RetryPolicy> retry(Section section, Keys.Retry keys) {
        return retry(section, keys, Value.of(keys.byDefault()));
    }

    /** Reads a retry policy; absent keys are inherited from the parent policy. */
    static Value<RetryPolicy> retry(Section section, Keys.Retry keys, Value<RetryPolicy> common) {
        RetryPolicy inherited = common.orElse(keys.byDefault());
        return section.make(() -> new RetryPolicy(
                section.get(keys.base(), inherited.base()),
                section.get(keys.cap(), inherited.cap()),
                section.get(keys.maxAttempts(), inherited.maxAttempts())));
    }

    private static Value<ExecutorConfig> executor(Section section) {
        Value<RetryPolicy> retry = retry(section.section("retry"), Keys.EXECUTOR_RETRY);
        Map<String, Value<RetryPolicy>> byName = new HashMap<>();
        Map<String, Value<OnDeadLetter>> onDeadLetterByName = new HashMap<>();
        section.section("retry-by-name").sections().forEach((name, below) -> {
            byName.put(name, retry(below, Keys.RETRY_BY_NAME, retry));
            if (below.has("on-dead-letter")) {
                onDeadLetterByName.put(name, below.value(Keys.ON_DEAD_LETTER_BY_NAME));
            }
        });
        Map<String, String> switchedOff = section.section("switched-off").texts();
        Map<String, Value<WebhookConfig>> webhooks = new HashMap<>();
        section.section("webhooks").sections().forEach((name, below) -> webhooks.put(name, webhook(below)));
        return section.make(() -> new ExecutorConfig(
                section.get(Keys.WORKERS),
                retry.get(),
                valuesOf(byName),
                section.get(Keys.HANDLER_TIMEOUT),
                section.get(Keys.ON_MISSING_HANDLER),
                section.get(Keys.EXECUTOR_STOP_TIMEOUT),
                switchedOff,
                section.get(Keys.EXTERNAL_LEASE),
                valuesOf(webhooks),
                new DeadLetterPolicy(section.get(Keys.EXECUTOR_ON_DEAD_LETTER), valuesOf(onDeadLetterByName))));
    }

    private static Value<WebhookConfig> webhook(Section section) {
        Map<String, Secret> headers = section.section("headers").texts().entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, header -> Secret.of(header.getValue())));
        return section.make(() -> new WebhookConfig(
                Secret.of(section.get(Keys.WEBHOOK_URL)),
                section.get(Keys.WEBHOOK_TIMEOUT),
                section.get(Keys.WEBHOOK_CONNECT_TIMEOUT),
                section.get(Keys.WEBHOOK_RETRY_AFTER),
                section.get(Keys.WEBHOOK_ALLOW_PRIVATE),
                headers));
    }

    private static Value<SubscriptionConfig> subscription(String name, Section section) {
        Value<List<String>> events = section.texts(Keys.SUBSCRIPTION_EVENTS);
        Value<RetryPolicy> retry = retry(section.section("retry"), Keys.SUBSCRIPTION_RETRY);
        Map<String, String> switchedOff = section.section("switched-off").texts();
        return section.make(() -> new SubscriptionConfig(
                name,
                events.get(),
                section.get(Keys.SUBSCRIPTION_FROM),
                section.get(Keys.SUBSCRIPTION_WORKERS),
                retry.get(),
                section.get(Keys.SUBSCRIPTION_ON_DEAD_LETTER),
                new MissingConfig(section.get(Keys.SUBSCRIPTION_ON_MISSING_HANDLER), switchedOff)));
    }

    private static Value<RedactConfig> redact(Section section) {
        Map<String, List<String>> events = section.section("events").lists();
        Map<String, List<String>> commands = section.section("commands").lists();
        return section.make(() -> new RedactConfig(events, commands, section.get(Keys.SCRUB)));
    }

    private static Value<RetentionConfig> retention(Section section) {
        return section.make(() -> new RetentionConfig(
                section.get(Keys.RETENTION_DONE), section.get(Keys.RETENTION_DEAD), section.get(Keys.RETENTION_EVERY)));
    }

    private static Value<HttpConfig> http(Section section) {
        return section.make(() -> new HttpConfig(
                section.get(Keys.HTTP_ENABLED), section.get(Keys.HTTP_HOST), section.get(Keys.HTTP_PORT)));
    }

    private static <T> Map<String, T> valuesOf(Map<String, Value<T>> values) {
        Map<String, T> all = new HashMap<>();
        values.forEach((name, value) -> all.put(name, value.get()));
        return all;
    }

    /** Returns the paths of all keys and their enclosing sections. */
    private static List<String> knownPaths() {
        Set<String> paths = new LinkedHashSet<>();
        for (Key<?> key : Keys.ALL) {
            String path = key.path().replace(".*", "");
            paths.add(path);
            for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
                String section = path.substring(0, dot);
                paths.add(section.endsWith("[]") ? section.substring(0, section.length() - 2) : section);
            }
        }
        return List.copyOf(paths);
    }

    /** The result of reading a configuration: the configuration or its problems. */
    public sealed interface Outcome {
        /** Applies the first function to a valid configuration, or the second to the problems. */
        <T> T match(Function<TailraceConfig, T> read, Function<List<Problem>, T> refused);
    }

    private record Read(TailraceConfig config) implements Outcome {
        @Override
        public <T> T match(Function<TailraceConfig, T> read, Function<List<Problem>, T> refused) {
            return read.apply(config);
        }
    }

    private record Refused(List<Problem> problems) implements Outcome {
        @Override
        public <T> T match(Function<TailraceConfig, T> read, Function<List<Problem>, T> refused) {
            return refused.apply(problems);
        }
    }
}
