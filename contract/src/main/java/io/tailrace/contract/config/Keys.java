package io.tailrace.contract.config;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.RedactConfig.Scrub;
import io.tailrace.contract.config.RouterConfig.Guarantee;
import io.tailrace.contract.config.RoutesConfig.Default;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Every key there is, in the order of the reference page. */
final class Keys {

    static final Key<String> NAMESPACE = Key.of(
            "namespace",
            ValueType.TEXT,
            "Prefix of topics, slots and groups: 1 to %d characters of a-z, 0-9, `_`, `-`. Cannot be changed."
                    .formatted(Namespace.MAX_LENGTH));

    /** The one source of most files. */
    static final SourceKeys SOURCE = new SourceKeys("source");
    /** Of several; what one of them says is for it alone. */
    static final SourceKeys SOURCES = new SourceKeys("sources[]");

    static final Key<String> BOOTSTRAP_SERVERS =
            Key.of("kafka.bootstrap-servers", ValueType.TEXT, "Brokers, as `host:port`.");
    static final Key<String> KAFKA_PROPERTIES = Key.of(
                    "kafka.properties.*", ValueType.TEXT, "Kafka client properties. Never printed.")
            .byDefault("")
            .asSecret();

    static final Key<Integer> PARTITIONS = Key.of(
                    "topics.partitions", ValueType.NUMBER, "Partitions of internal topics. Cannot be changed.")
            .between(1, 1000)
            .byDefault(12);
    static final Key<Integer> REPLICATION = Key.of(
                    "topics.replication", ValueType.NUMBER, "Replication factor of new topics.")
            .between(1, 32)
            .byDefault(3);
    static final Key<Integer> MIN_INSYNC_REPLICAS = Key.of(
                    "topics.min-insync-replicas", ValueType.NUMBER, "At most `topics.replication`.")
            .between(1, 32)
            .byDefault(2);
    static final Key<Boolean> AUTO_CREATE = Key.of(
                    "topics.auto-create", ValueType.SWITCH, "Creates missing topics, including destinations.")
            .byDefault(true);
    static final Key<Long> MAX_MESSAGE_BYTES = Key.of(
                    "topics.max-message-bytes",
                    ValueType.SIZE,
                    "Largest record. Retry, redelivery and dead letter topics take 64KiB more.")
            .between(64L << 10, 64L << 20)
            .byDefault(1L << 20);
    static final Key<Duration> RAW_RETENTION = Key.of(
                    "topics.raw-retention", ValueType.DURATION, "Retention of raw topics; at least that of the rows.")
            .between(Duration.ofDays(14), Duration.ofDays(3650))
            .byDefault(Duration.ofDays(30));

    static final Key<OutboxMode> OUTBOX_MODE = Key.of(
                    "outbox.mode", ValueType.oneOf(OutboxMode.class), "How handlers write events.")
            .byDefault(OutboxConfig.DEFAULT.mode());

    static final Key<Duration> POLL_INTERVAL = Key.of(
                    "engine.poll-interval", ValueType.DURATION, "Longest wait for a full batch.")
            .between(Duration.ofMillis(1), Duration.ofSeconds(5))
            .byDefault(Duration.ofMillis(5));
    static final Key<Integer> MAX_BATCH_SIZE = Key.of("engine.max-batch-size", ValueType.NUMBER, "Rows per batch.")
            .between(1, 100_000)
            .byDefault(2048);
    static final Key<Integer> MAX_QUEUE_SIZE = Key.of(
                    "engine.max-queue-size", ValueType.NUMBER, "Rows read ahead; must exceed the batch size.")
            .between(2, 1_000_000)
            .byDefault(8192);
    static final Key<Long> MAX_QUEUE_BYTES = Key.of("engine.max-queue-bytes", ValueType.SIZE, "Bytes read ahead.")
            .between(1L << 20, 1L << 34)
            .byDefault(64L << 20);
    static final Key<Duration> HEARTBEAT_INTERVAL = Key.of(
                    "engine.heartbeat-interval", ValueType.DURATION, "Heartbeats advance an idle slot.")
            .between(Duration.ofMillis(100), Duration.ofMinutes(5))
            .byDefault(Duration.ofSeconds(5));
    static final Key<Duration> ENGINE_STOP_TIMEOUT = Key.of(
                    "engine.stop-timeout", ValueType.DURATION, "Time for Debezium to stop.")
            .between(Duration.ofSeconds(1), Duration.ofSeconds(9))
            .byDefault(Duration.ofSeconds(5));

    static final Key<Default> ROUTES_DEFAULT = Key.of(
                    "router.routes.default", ValueType.oneOf(Default.class), "Route of events that match no rule.")
            .byDefault(Default.CONTEXT);
    static final Key<Boolean> ROUTES_AUDIT = Key.of(
                    "router.routes.audit", ValueType.SWITCH, "Copies events to the audit feed.")
            .byDefault(true);
    static final Key<OnDeadLetter> ROUTES_ON_DEAD_LETTER = Key.of(
                    "router.routes.on-dead-letter",
                    ValueType.oneOf(OnDeadLetter.class),
                    "Whether dead letters stop their key.")
            .byDefault(OnDeadLetter.CONTINUE);
    static final Key<String> RULE_PATTERN =
            Key.of("router.routes.rules[].pattern", ValueType.TEXT, "Events of this rule.");
    static final Key<String> RULE_TOPIC = Key.of("router.routes.rules[].topic", ValueType.TEXT, "Destination.")
            .byDefault("");
    static final Key<String> RULE_LEGACY_TOPIC = Key.of(
                    "router.routes.rules[].legacy-topic", ValueType.TEXT, "Second destination.")
            .byDefault("");
    static final Key<PartitionKey> RULE_PARTITION_KEY = Key.of(
                    "router.routes.rules[].partition-key", ValueType.PARTITION_KEY, "Record key at the destination.")
            .byDefault(PartitionKey.ORDERING_KEY);
    static final Key<OnDeadLetter> RULE_ON_DEAD_LETTER =
            ROUTES_ON_DEAD_LETTER.at("router.routes.rules[].on-dead-letter");
    static final Key<Boolean> RULE_AUDIT = Key.of(
                    "router.routes.rules[].audit", ValueType.SWITCH, "Copies events to the audit feed.")
            .byDefault(true);
    static final Key<Guarantee> GUARANTEE = Key.of(
                    "router.guarantee", ValueType.oneOf(Guarantee.class), "Guarantee for `read_committed` consumers.")
            .byDefault(Guarantee.EXACTLY_ONCE);
    static final Key<Duration> COMMIT_INTERVAL = Key.of(
                    "router.commit-interval", ValueType.DURATION, "Time between commits.")
            .between(Duration.ofMillis(1), Duration.ofSeconds(30))
            .byDefault(Duration.ofMillis(20));
    static final Key<Integer> THREADS = Key.of("router.threads", ValueType.NUMBER, "Stream threads.")
            .between(1, 64)
            .byDefault(1);
    static final Key<String> STATE_DIRECTORY = Key.of(
                    "router.state-directory", ValueType.TEXT, "Directory of the state stores.")
            .byDefault(".tailrace/state");
    static final Key<String> INSTANCE_ID = Key.of("router.instance-id", ValueType.TEXT, "Static group member id.")
            .byDefaultText("${HOSTNAME:-tailrace-1}");
    static final Key<Boolean> STREAMS_ERROR_HEADERS = Key.of(
                    "router.streams-error-headers",
                    ValueType.SWITCH,
                    "Adds `__streams.errors.*` headers to dead letters.")
            .byDefault(false);

    static final Key<Integer> WORKERS = Key.of("executor.workers", ValueType.NUMBER, "Concurrent command handlers.")
            .between(1, 1000)
            .byDefault(8);
    static final Key<Duration> HANDLER_TIMEOUT = Key.of(
                    "executor.handler-timeout", ValueType.DURATION, "Time limit of a handler.")
            .between(Duration.ofMillis(100), Duration.ofSeconds(270))
            .byDefault(Duration.ofSeconds(60));
    static final Key<MissingHandler> ON_MISSING_HANDLER = Key.of(
                    "executor.on-missing-handler",
                    ValueType.oneOf(MissingHandler.class),
                    "Treatment of commands without a handler.")
            .byDefault(MissingHandler.DEAD);
    static final Key<OnDeadLetter> EXECUTOR_ON_DEAD_LETTER = ROUTES_ON_DEAD_LETTER.at("executor.on-dead-letter");
    /** Of one command name and its versions; else it is as in {@code executor.on-dead-letter}. */
    static final Key<OnDeadLetter> ON_DEAD_LETTER_BY_NAME =
            ROUTES_ON_DEAD_LETTER.at("executor.retry-by-name.*.on-dead-letter");

    static final Key<String> SWITCHED_OFF = Key.of(
                    "executor.switched-off.*", ValueType.TEXT, "Disables a command name here; the value is the reason.")
            .byDefault("");
    static final Key<Duration> EXECUTOR_STOP_TIMEOUT = Key.of(
                    "executor.stop-timeout", ValueType.DURATION, "Time for handlers to finish at shutdown.")
            .between(Duration.ZERO, Duration.ofMinutes(5))
            .byDefault(Duration.ofSeconds(3));

    static final Key<String> REDACT_EVENTS = Key.of("redact.events.*", ValueType.PATHS, "Secrets, by event pattern.")
            .byDefault("");
    static final Key<String> REDACT_COMMANDS = Key.of(
                    "redact.commands.*", ValueType.PATHS, "Secrets, by command pattern.")
            .byDefault("");
    static final Key<Scrub> SCRUB = Key.of(
                    "redact.scrub", ValueType.oneOf(Scrub.class), "When secrets are erased from rows.")
            .byDefault(Scrub.ON_DONE);
    static final Key<Duration> RETENTION_DONE = Key.of(
                    "retention.done", ValueType.DURATION, "Retention of finished rows; 0s is unlimited.")
            .between(Duration.ZERO, Duration.ofDays(3650))
            .byDefault(RetentionConfig.DONE);
    static final Key<Duration> RETENTION_DEAD = Key.of(
                    "retention.dead", ValueType.DURATION, "Retention of dead letters; 0s is unlimited.")
            .between(Duration.ZERO, Duration.ofDays(3650))
            .byDefault(RetentionConfig.DEAD);
    static final Key<Duration> RETENTION_EVERY = Key.of("retention.every", ValueType.DURATION, "Time between purges.")
            .between(Duration.ofMinutes(1), Duration.ofDays(30))
            .byDefault(RetentionConfig.EVERY);
    static final Key<Boolean> HTTP_ENABLED = Key.of("http.enabled", ValueType.SWITCH, "Serves metrics and health.")
            .byDefault(true);
    static final Key<String> HTTP_HOST =
            Key.of("http.host", Addresses.LISTEN_HOST, "Listen address.").byDefault("127.0.0.1");
    static final Key<Integer> HTTP_PORT = Key.of("http.port", ValueType.NUMBER, "0 takes a free port.")
            .between(0, 65_535)
            .byDefault(9464);

    static final RetryKeys ROUTER_RETRY =
            new RetryKeys("router.retry", RetryPolicy.EVENTS, RetryKeys.ROUTER_MAX_ATTEMPTS);
    /** Of one rule; what it does not say is as in {@code router.retry}. */
    static final RetryKeys RULE_RETRY =
            new RetryKeys("router.routes.rules[].retry", RetryPolicy.EVENTS, RetryKeys.ROUTER_MAX_ATTEMPTS);

    static final RetryKeys EXECUTOR_RETRY =
            new RetryKeys("executor.retry", RetryPolicy.COMMANDS, RetryKeys.MAX_ATTEMPTS);
    /** Of one command name; what it does not say is as in {@code executor.retry}. */
    static final RetryKeys RETRY_BY_NAME =
            new RetryKeys("executor.retry-by-name.*", RetryPolicy.COMMANDS, RetryKeys.MAX_ATTEMPTS);

    static final List<Key<?>> ALL = all();

    private Keys() {}

    private static List<Key<?>> all() {
        List<Key<?>> all = new ArrayList<>();
        all.add(NAMESPACE);
        all.addAll(SOURCE.all());
        all.addAll(SOURCES.all());
        all.addAll(List.of(
                BOOTSTRAP_SERVERS,
                KAFKA_PROPERTIES,
                PARTITIONS,
                REPLICATION,
                MIN_INSYNC_REPLICAS,
                AUTO_CREATE,
                MAX_MESSAGE_BYTES,
                RAW_RETENTION,
                OUTBOX_MODE,
                POLL_INTERVAL,
                MAX_BATCH_SIZE,
                MAX_QUEUE_SIZE,
                MAX_QUEUE_BYTES,
                HEARTBEAT_INTERVAL,
                ENGINE_STOP_TIMEOUT,
                ROUTES_DEFAULT,
                ROUTES_AUDIT,
                ROUTES_ON_DEAD_LETTER,
                RULE_PATTERN,
                RULE_TOPIC,
                RULE_LEGACY_TOPIC,
                RULE_PARTITION_KEY,
                RULE_RETRY.base,
                RULE_RETRY.cap,
                RULE_RETRY.maxAttempts,
                RULE_ON_DEAD_LETTER,
                RULE_AUDIT,
                ROUTER_RETRY.base,
                ROUTER_RETRY.cap,
                ROUTER_RETRY.maxAttempts,
                GUARANTEE,
                COMMIT_INTERVAL,
                THREADS,
                STATE_DIRECTORY,
                INSTANCE_ID,
                STREAMS_ERROR_HEADERS,
                WORKERS,
                EXECUTOR_RETRY.base,
                EXECUTOR_RETRY.cap,
                EXECUTOR_RETRY.maxAttempts,
                RETRY_BY_NAME.base,
                RETRY_BY_NAME.cap,
                RETRY_BY_NAME.maxAttempts,
                ON_DEAD_LETTER_BY_NAME,
                EXECUTOR_ON_DEAD_LETTER,
                HANDLER_TIMEOUT,
                ON_MISSING_HANDLER,
                SWITCHED_OFF,
                EXECUTOR_STOP_TIMEOUT));
        all.addAll(WebhookKeys.all());
        all.addAll(SubscriptionKeys.all());
        all.addAll(List.of(
                REDACT_EVENTS,
                REDACT_COMMANDS,
                SCRUB,
                RETENTION_DONE,
                RETENTION_DEAD,
                RETENTION_EVERY,
                HTTP_ENABLED,
                HTTP_HOST,
                HTTP_PORT));
        return List.copyOf(all);
    }
}
