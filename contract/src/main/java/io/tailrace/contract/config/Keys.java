package io.tailrace.contract.config;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.RedactConfig.Scrub;
import io.tailrace.contract.config.RouterConfig.Guarantee;
import io.tailrace.contract.config.RoutesConfig.Default;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All configuration keys. A key that is declared here is read, checked, and printed on the reference page in this order. */
final class Keys {

    private static final List<Key<?>> DECLARED = new ArrayList<>();

    private static final String ATTEMPTS = "Attempt limit.";
    private static final String ROUTER_ATTEMPTS = "1 disables the single retry of unroutable events.";

    static final Key<String> NAMESPACE = required(
            "namespace",
            ValueType.TEXT,
            "Prefix of topics, slots and groups: 1 to %d characters of a-z, 0-9, `_`, `-`. Cannot be changed."
                    .formatted(Namespace.MAX_LENGTH));

    static final Key<String> SOURCE_NAME = add(new Key<>(
            "source.name",
            ValueType.TEXT,
            null,
            "the database",
            "Used in slot, publication, groups and `ce_source`: 1 to %d letters, digits, `_`, `-`, `.`. Cannot be changed."
                    .formatted(SourceConfig.MAX_NAME_LENGTH)));
    static final Key<String> SOURCE_HOST = key("source.host", Addresses.DATABASE_HOST, "localhost", "PostgreSQL host.");
    static final Key<Integer> SOURCE_PORT =
            key("source.port", ValueType.NUMBER.between(1, 65_535), 5432, "PostgreSQL port.");
    static final Key<String> SOURCE_DATABASE = required("source.database", Addresses.DATABASE, "Database name.");
    static final Key<String> SOURCE_USER = required("source.user", ValueType.TEXT, "Login role.");
    static final Key<String> SOURCE_PASSWORD = key("source.password", ValueType.TEXT, "", "Its password.");
    static final Key<String> SOURCE_SSL_MODE = key(
            "source.sslmode",
            ValueType.oneOf(List.of("disable", "allow", "prefer", "require", "verify-ca", "verify-full")),
            "prefer",
            "As in libpq.");
    static final List<Key<String>> SOURCE_TLS = List.of(
            key("source.sslrootcert", ValueType.TEXT, "", "Trusted authorities: a PEM file or `system`."),
            key("source.sslcert", ValueType.TEXT, "", "Client certificate file (PEM)."),
            key("source.sslkey", ValueType.TEXT, "", "Client key file."),
            key("source.sslpassword", ValueType.TEXT, "", "Password of an encrypted `sslkey`."));
    static final Key<String> SOURCE_PROPERTIES =
            key("source.properties.*", ValueType.TEXT, "", "JDBC driver properties. Never printed.");
    static final Key<String> SOURCE_SCHEMA =
            key("source.tables.schema", ValueType.TEXT, TableNames.DEFAULT.schema(), "Schema name.");
    static final Key<String> SOURCE_OUTBOX =
            key("source.tables.outbox", ValueType.TEXT, TableNames.DEFAULT.outbox(), "Event table.");
    static final Key<String> SOURCE_INTERNAL_COMMAND = key(
            "source.tables.internal-command", ValueType.TEXT, TableNames.DEFAULT.internalCommand(), "Command table.");

    static {
        // Each element of sources has the keys of source.
        for (Key<?> key : List.copyOf(DECLARED)) {
            if (key.path().startsWith("source.")) {
                add(key.at(key.path().replaceFirst("source", "sources[]")));
            }
        }
    }

    static final Key<String> BOOTSTRAP_SERVERS =
            required("kafka.bootstrap-servers", ValueType.COMMA_SEPARATED, "Brokers, as `host:port`.");
    static final Key<String> KAFKA_PROPERTIES =
            key("kafka.properties.*", ValueType.TEXT, "", "Kafka client properties. Never printed.");

    static final Key<Integer> PARTITIONS = key(
            "topics.partitions",
            ValueType.NUMBER.between(1, 1000),
            12,
            "Partitions of internal topics. Cannot be changed.");
    static final Key<Integer> REPLICATION =
            key("topics.replication", ValueType.NUMBER.between(1, 32), 3, "Replication factor of new topics.");
    static final Key<Integer> MIN_INSYNC_REPLICAS =
            key("topics.min-insync-replicas", ValueType.NUMBER.between(1, 32), 2, "At most `topics.replication`.");
    static final Key<Boolean> AUTO_CREATE =
            key("topics.auto-create", ValueType.SWITCH, true, "Creates missing topics, including destinations.");
    static final Key<Long> MAX_MESSAGE_BYTES = key(
            "topics.max-message-bytes",
            ValueType.SIZE.between(64L << 10, 64L << 20),
            1L << 20,
            "Largest record. Retry, redelivery and dead letter topics take 64KiB more.");
    static final Key<Duration> RAW_RETENTION = key(
            "topics.raw-retention",
            ValueType.DURATION.between(Duration.ofDays(14), Duration.ofDays(3650)),
            Duration.ofDays(30),
            "Retention of raw topics; at least that of the rows.");

    static final Key<OutboxMode> OUTBOX_MODE = key(
            "outbox.mode",
            ValueType.oneOf(OutboxMode.class),
            OutboxConfig.DEFAULT.mode(),
            "How handlers write events.");

    static final Key<Duration> POLL_INTERVAL = key(
            "engine.poll-interval",
            ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofSeconds(5)),
            Duration.ofMillis(5),
            "Longest wait for a full batch.");
    static final Key<Integer> MAX_BATCH_SIZE =
            key("engine.max-batch-size", ValueType.NUMBER.between(1, 100_000), 2048, "Rows per batch.");
    static final Key<Integer> MAX_QUEUE_SIZE = key(
            "engine.max-queue-size",
            ValueType.NUMBER.between(2, 1_000_000),
            8192,
            "Rows read ahead; must exceed the batch size.");
    static final Key<Long> MAX_QUEUE_BYTES =
            key("engine.max-queue-bytes", ValueType.SIZE.between(1L << 20, 1L << 34), 64L << 20, "Bytes read ahead.");
    static final Key<Duration> HEARTBEAT_INTERVAL = key(
            "engine.heartbeat-interval",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofMinutes(5)),
            Duration.ofSeconds(5),
            "Heartbeats advance an idle slot.");
    static final Key<Duration> ENGINE_STOP_TIMEOUT = key(
            "engine.stop-timeout",
            ValueType.DURATION.between(Duration.ofSeconds(1), Duration.ofSeconds(9)),
            Duration.ofSeconds(5),
            "Time for Debezium to stop.");

    static final Key<Default> ROUTES_DEFAULT = key(
            "router.routes.default",
            ValueType.oneOf(Default.class),
            Default.CONTEXT,
            "Route of events that match no rule.");
    static final Key<Boolean> ROUTES_AUDIT =
            key("router.routes.audit", ValueType.SWITCH, true, "Copies events to the audit feed.");
    static final Key<OnDeadLetter> ROUTES_ON_DEAD_LETTER = key(
            "router.routes.on-dead-letter",
            ValueType.oneOf(OnDeadLetter.class),
            OnDeadLetter.CONTINUE,
            "Whether dead letters stop their key.");
    static final Key<String> RULE_PATTERN =
            required("router.routes.rules[].pattern", ValueType.TEXT, "Events of this rule.");
    static final Key<String> RULE_TOPIC =
            add(new Key<>("router.routes.rules[].topic", ValueType.TEXT, null, "the default route", "Destination."));
    static final Key<String> RULE_LEGACY_TOPIC =
            key("router.routes.rules[].legacy-topic", ValueType.TEXT, "", "Second destination.");
    static final Key<PartitionKey> RULE_PARTITION_KEY = key(
            "router.routes.rules[].partition-key",
            ValueType.PARTITION_KEY,
            PartitionKey.ORDERING_KEY,
            "Record key at the destination.");
    static final Retry RULE_RETRY =
            retry("router.routes.rules[].retry", RetryPolicy.EVENTS, ROUTER_ATTEMPTS, "as in `router.retry`");
    static final Key<OnDeadLetter> RULE_ON_DEAD_LETTER = add(ROUTES_ON_DEAD_LETTER
            .at("router.routes.rules[].on-dead-letter")
            .inheriting("as in `router.routes.on-dead-letter`"));
    static final Key<Boolean> RULE_AUDIT = add(new Key<>(
            "router.routes.rules[].audit",
            ValueType.SWITCH,
            null,
            "as in `router.routes.audit`",
            "Copies events to the audit feed."));
    static final Retry ROUTER_RETRY = retry("router.retry", RetryPolicy.EVENTS, ROUTER_ATTEMPTS, null);
    static final Key<Guarantee> GUARANTEE = key(
            "router.guarantee",
            ValueType.oneOf(Guarantee.class),
            Guarantee.EXACTLY_ONCE,
            "Guarantee for `read_committed` consumers.");
    static final Key<Duration> COMMIT_INTERVAL = key(
            "router.commit-interval",
            ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofSeconds(30)),
            Duration.ofMillis(20),
            "Time between commits.");
    static final Key<Integer> THREADS = key("router.threads", ValueType.NUMBER.between(1, 64), 1, "Stream threads.");
    static final Key<String> STATE_DIRECTORY =
            key("router.state-directory", ValueType.TEXT, ".tailrace/state", "Directory of the state stores.");
    static final Key<String> INSTANCE_ID =
            key("router.instance-id", ValueType.TEXT, "${HOSTNAME:-tailrace-1}", "Static group member id.");
    static final Key<Boolean> STREAMS_ERROR_HEADERS = key(
            "router.streams-error-headers",
            ValueType.SWITCH,
            false,
            "Adds `__streams.errors.*` headers to dead letters.");

    static final Key<Integer> WORKERS =
            key("executor.workers", ValueType.NUMBER.between(1, 1000), 8, "Concurrent command handlers.");
    static final Retry EXECUTOR_RETRY = retry("executor.retry", RetryPolicy.COMMANDS, ATTEMPTS, null);
    static final Retry RETRY_BY_NAME =
            retry("executor.retry-by-name.*", RetryPolicy.COMMANDS, ATTEMPTS, "as in `executor.retry`");
    static final Key<OnDeadLetter> ON_DEAD_LETTER_BY_NAME = add(ROUTES_ON_DEAD_LETTER
            .at("executor.retry-by-name.*.on-dead-letter")
            .inheriting("as for the unversioned name, else `executor.on-dead-letter`"));
    static final Key<OnDeadLetter> EXECUTOR_ON_DEAD_LETTER = add(ROUTES_ON_DEAD_LETTER.at("executor.on-dead-letter"));
    static final Key<Duration> HANDLER_TIMEOUT = key(
            "executor.handler-timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofSeconds(270)),
            Duration.ofSeconds(60),
            "Time limit of a handler.");
    static final Key<MissingHandler> ON_MISSING_HANDLER = key(
            "executor.on-missing-handler",
            ValueType.oneOf(MissingHandler.class),
            MissingHandler.DEAD,
            "Treatment of commands without a handler.");
    static final Key<String> SWITCHED_OFF = key(
            "executor.switched-off.*", ValueType.TEXT, "", "Disables a command name here; the value is the reason.");
    static final Key<Duration> EXECUTOR_STOP_TIMEOUT = key(
            "executor.stop-timeout",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofMinutes(5)),
            Duration.ofSeconds(3),
            "Time for handlers to finish at shutdown.");
    static final Key<Duration> EXTERNAL_LEASE = key(
            "executor.external-lease",
            ValueType.DURATION.between(Duration.ofSeconds(1), Duration.ofHours(1)),
            ExecutorConfig.EXTERNAL_LEASE,
            "Lease of an external handler.");
    static final Key<String> WEBHOOK_URL =
            required("executor.webhooks.*.url", ValueType.TEXT, "Receiver. Never printed.");
    static final Key<Duration> WEBHOOK_TIMEOUT = key(
            "executor.webhooks.*.timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofHours(1)),
            Duration.ofSeconds(10),
            "Response timeout.");
    static final Key<Duration> WEBHOOK_CONNECT_TIMEOUT = key(
            "executor.webhooks.*.connect-timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofMinutes(1)),
            Duration.ofSeconds(5),
            "Connection timeout.");
    static final Key<Duration> WEBHOOK_RETRY_AFTER = key(
            "executor.webhooks.*.retry-after",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofHours(1)),
            Duration.ofSeconds(10),
            "Delay while the receiver is unavailable.");
    static final Key<Boolean> WEBHOOK_ALLOW_PRIVATE =
            key("executor.webhooks.*.allow-private", ValueType.SWITCH, false, "Allows private addresses.");
    static final Key<String> WEBHOOK_HEADERS =
            key("executor.webhooks.*.headers.*", ValueType.TEXT, "", "Request headers. Never printed.");

    static final Key<String> SUBSCRIPTION_EVENTS =
            required("subscriptions.*.events", ValueType.NAMES, "Event patterns.");
    static final Key<From> SUBSCRIPTION_FROM =
            key("subscriptions.*.from", ValueType.oneOf(From.class), From.EARLIEST, "Where a new subscription starts.");
    static final Key<Integer> SUBSCRIPTION_WORKERS =
            key("subscriptions.*.workers", ValueType.NUMBER.between(1, 1000), 4, "Concurrent handlers.");
    static final Retry SUBSCRIPTION_RETRY = retry("subscriptions.*.retry", RetryPolicy.EVENTS, ATTEMPTS, null);
    static final Key<OnDeadLetter> SUBSCRIPTION_ON_DEAD_LETTER =
            add(ROUTES_ON_DEAD_LETTER.at("subscriptions.*.on-dead-letter"));
    static final Key<MissingHandler> SUBSCRIPTION_ON_MISSING_HANDLER = key(
            "subscriptions.*.on-missing-handler",
            ValueType.oneOf(MissingHandler.class),
            MissingHandler.DEAD,
            "Treatment of events without a handler.");
    static final Key<String> SUBSCRIPTION_SWITCHED_OFF = key(
            "subscriptions.*.switched-off.*",
            ValueType.TEXT,
            "",
            "Disables an event name here; the value is the reason.");

    static final Key<String> REDACT_EVENTS = key("redact.events.*", ValueType.PATHS, "", "Secrets, by event pattern.");
    static final Key<String> REDACT_COMMANDS =
            key("redact.commands.*", ValueType.PATHS, "", "Secrets, by command pattern.");
    static final Key<Scrub> SCRUB =
            key("redact.scrub", ValueType.oneOf(Scrub.class), Scrub.ON_DONE, "When secrets are erased from rows.");

    static final Key<Duration> RETENTION_DONE = key(
            "retention.done",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            RetentionConfig.DONE,
            "Retention of finished rows; 0s is unlimited.");
    static final Key<Duration> RETENTION_DEAD = key(
            "retention.dead",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            RetentionConfig.DEAD,
            "Retention of dead letters; 0s is unlimited.");
    static final Key<Duration> RETENTION_EVERY = key(
            "retention.every",
            ValueType.DURATION.between(Duration.ofMinutes(1), Duration.ofDays(30)),
            RetentionConfig.EVERY,
            "Time between purges.");

    static final Key<Boolean> HTTP_ENABLED = key("http.enabled", ValueType.SWITCH, true, "Serves metrics and health.");
    static final Key<String> HTTP_HOST = key("http.host", Addresses.LISTEN_HOST, "127.0.0.1", "Listen address.");
    static final Key<Integer> HTTP_PORT =
            key("http.port", ValueType.NUMBER.between(0, 65_535), 9464, "0 takes a free port.");

    static final List<Key<?>> ALL = List.copyOf(DECLARED);

    private Keys() {}

    /** The three keys of a retry policy. */
    record Retry(Key<Duration> base, Key<Duration> cap, Key<Integer> maxAttempts, RetryPolicy byDefault) {}

    private static Retry retry(String section, RetryPolicy policy, String attempts, @Nullable String inherited) {
        Key<Duration> base = Key.of(
                section + ".base",
                ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofDays(1)),
                policy.base(),
                "First retry delay.");
        Key<Duration> cap = Key.of(
                section + ".cap",
                ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofDays(7)),
                policy.cap(),
                "Longest retry delay.");
        Key<Integer> max = Key.of(
                section + ".max-attempts",
                ValueType.NUMBER.between(1, RetryPolicy.MOST_ATTEMPTS),
                policy.maxAttempts(),
                attempts);
        return new Retry(
                add(base.inheriting(inherited)),
                add(cap.inheriting(inherited)),
                add(max.inheriting(inherited)),
                policy);
    }

    private static Key<String> required(String path, ValueType<String> type, String description) {
        return add(new Key<>(path, type, null, null, description));
    }

    private static <T extends Comparable<? super T>> Key<T> key(
            String path, ValueType<T> type, T byDefault, String description) {
        return add(Key.of(path, type, byDefault, description));
    }

    private static <T extends Comparable<? super T>> Key<T> add(Key<T> key) {
        DECLARED.add(key);
        return key;
    }
}
