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
final class ConfigKeys {

    private static final List<ConfigKey<?>> DECLARED = new ArrayList<>();

    private static final String ATTEMPTS_DESCRIPTION = "Attempt limit.";
    private static final String ROUTER_ATTEMPTS_DESCRIPTION = "1 disables the single retry of unroutable events.";

    static final ConfigKey<String> NAMESPACE = required(
            "namespace",
            ValueType.TEXT,
            "Prefix of topics, slots and groups: 1 to %d characters of a-z, 0-9, `_`, `-`. Cannot be changed."
                    .formatted(Namespace.MAX_LENGTH));

    static final ConfigKey<String> SOURCE_NAME = add(new ConfigKey<>(
            "source.name",
            ValueType.TEXT,
            null,
            "the database",
            "Used in slot, publication, groups and `ce_source`: 1 to %d letters, digits, `_`, `-`, `.`. Cannot be changed."
                    .formatted(SourceConfig.MAX_NAME_LENGTH)));
    static final ConfigKey<String> SOURCE_HOST =
            key("source.host", AddressParser.DATABASE_HOST, "localhost", "PostgreSQL host.");
    static final ConfigKey<Integer> SOURCE_PORT =
            key("source.port", ValueType.NUMBER.between(1, 65_535), 5432, "PostgreSQL port.");
    static final ConfigKey<String> SOURCE_DATABASE =
            required("source.database", AddressParser.DATABASE, "Database name.");
    static final ConfigKey<String> SOURCE_USER = required("source.user", ValueType.TEXT, "Login role.");
    static final ConfigKey<String> SOURCE_PASSWORD = key("source.password", ValueType.TEXT, "", "Its password.");
    static final ConfigKey<String> SOURCE_SSL_MODE = key(
            "source.sslmode",
            ValueType.oneOf(List.of("disable", "allow", "prefer", "require", "verify-ca", "verify-full")),
            "prefer",
            "As in libpq.");
    static final List<ConfigKey<String>> SOURCE_TLS = List.of(
            key("source.sslrootcert", ValueType.TEXT, "", "Trusted authorities: a PEM file or `system`."),
            key("source.sslcert", ValueType.TEXT, "", "Client certificate file (PEM)."),
            key("source.sslkey", ValueType.TEXT, "", "Client key file."),
            key("source.sslpassword", ValueType.TEXT, "", "Password of an encrypted `sslkey`."));
    static final ConfigKey<String> SOURCE_PROPERTIES =
            key("source.properties.*", ValueType.TEXT, "", "JDBC driver properties. Never printed.");
    static final ConfigKey<String> SOURCE_SCHEMA =
            key("source.tables.schema", ValueType.TEXT, TableNames.DEFAULT.schema(), "Schema name.");
    static final ConfigKey<String> SOURCE_OUTBOX =
            key("source.tables.outbox", ValueType.TEXT, TableNames.DEFAULT.outbox(), "Event table.");
    static final ConfigKey<String> SOURCE_INTERNAL_COMMAND = key(
            "source.tables.internal-command", ValueType.TEXT, TableNames.DEFAULT.internalCommand(), "Command table.");

    static {
        // Each element of sources has the keys of source.
        for (ConfigKey<?> key : List.copyOf(DECLARED)) {
            if (key.path().startsWith("source.")) {
                add(key.withPath(key.path().replaceFirst("source", "sources[]")));
            }
        }
    }

    static final ConfigKey<String> BOOTSTRAP_SERVERS =
            required("kafka.bootstrap-servers", ValueType.COMMA_SEPARATED, "Brokers, as `host:port`.");
    static final ConfigKey<Boolean> MARKER_BUG_WARNING = key(
            "kafka.marker-bug-warning",
            ValueType.BOOLEAN,
            true,
            "Warns that brokers since 4.3 can lose rows (KAFKA-20734). Turn it off for patched brokers.");
    static final ConfigKey<String> KAFKA_PROPERTIES =
            key("kafka.properties.*", ValueType.TEXT, "", "Kafka client properties. Never printed.");

    static final ConfigKey<Integer> PARTITIONS = key(
            "topics.partitions",
            ValueType.NUMBER.between(1, 1000),
            12,
            "Partitions of internal topics. Cannot be changed.");
    static final ConfigKey<Integer> REPLICATION =
            key("topics.replication", ValueType.NUMBER.between(1, 32), 3, "Replication factor of new topics.");
    static final ConfigKey<Integer> MIN_INSYNC_REPLICAS =
            key("topics.min-insync-replicas", ValueType.NUMBER.between(1, 32), 2, "At most `topics.replication`.");
    static final ConfigKey<Boolean> AUTO_CREATE =
            key("topics.auto-create", ValueType.BOOLEAN, true, "Creates missing topics, including destinations.");
    static final ConfigKey<Long> MAX_MESSAGE_BYTES = key(
            "topics.max-message-bytes",
            ValueType.SIZE.between(64L << 10, 64L << 20),
            1L << 20,
            "Largest record. Retry, redelivery and dead letter topics take 64KiB more.");
    static final ConfigKey<Duration> RAW_RETENTION = key(
            "topics.raw-retention",
            ValueType.DURATION.between(Duration.ofDays(14), Duration.ofDays(3650)),
            Duration.ofDays(30),
            "Retention of raw topics; at least that of the rows.");

    static final ConfigKey<OutboxMode> OUTBOX_MODE = key(
            "outbox.mode",
            ValueType.oneOf(OutboxMode.class),
            OutboxConfig.DEFAULT.mode(),
            "How handlers write events.");

    static final ConfigKey<Duration> POLL_INTERVAL = key(
            "engine.poll-interval",
            ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofSeconds(5)),
            Duration.ofMillis(5),
            "Longest wait for a full batch.");
    static final ConfigKey<Integer> MAX_BATCH_SIZE =
            key("engine.max-batch-size", ValueType.NUMBER.between(1, 100_000), 2048, "Rows per batch.");
    static final ConfigKey<Integer> MAX_QUEUE_SIZE = key(
            "engine.max-queue-size",
            ValueType.NUMBER.between(2, 1_000_000),
            8192,
            "Rows read ahead; must exceed the batch size.");
    static final ConfigKey<Long> MAX_QUEUE_BYTES =
            key("engine.max-queue-bytes", ValueType.SIZE.between(1L << 20, 1L << 34), 64L << 20, "Bytes read ahead.");
    static final ConfigKey<Duration> HEARTBEAT_INTERVAL = key(
            "engine.heartbeat-interval",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofMinutes(5)),
            Duration.ofSeconds(5),
            "Heartbeats advance an idle slot.");
    static final ConfigKey<Duration> ENGINE_STOP_TIMEOUT = key(
            "engine.stop-timeout",
            ValueType.DURATION.between(Duration.ofSeconds(1), Duration.ofSeconds(9)),
            Duration.ofSeconds(5),
            "Time for Debezium to stop.");

    static final ConfigKey<Default> ROUTES_DEFAULT = key(
            "router.routes.default",
            ValueType.oneOf(Default.class),
            Default.CONTEXT,
            "Route of events that match no rule.");
    static final ConfigKey<Boolean> ROUTES_AUDIT =
            key("router.routes.audit", ValueType.BOOLEAN, true, "Copies events to the audit feed.");
    static final ConfigKey<OnDeadLetter> ROUTES_ON_DEAD_LETTER = key(
            "router.routes.on-dead-letter",
            ValueType.oneOf(OnDeadLetter.class),
            OnDeadLetter.CONTINUE,
            "Whether dead letters stop their key.");
    static final ConfigKey<String> RULE_PATTERN =
            required("router.routes.rules[].pattern", ValueType.TEXT, "Events of this rule.");
    static final ConfigKey<String> RULE_TOPIC = add(
            new ConfigKey<>("router.routes.rules[].topic", ValueType.TEXT, null, "the default route", "Destination."));
    static final ConfigKey<String> RULE_LEGACY_TOPIC =
            key("router.routes.rules[].legacy-topic", ValueType.TEXT, "", "Second destination.");
    static final ConfigKey<PartitionKey> RULE_PARTITION_KEY = key(
            "router.routes.rules[].partition-key",
            ValueType.PARTITION_KEY,
            PartitionKey.ORDERING_KEY,
            "Record key at the destination.");
    static final RetryKeys RULE_RETRY = retry(
            "router.routes.rules[].retry", RetryPolicy.EVENTS, ROUTER_ATTEMPTS_DESCRIPTION, "as in `router.retry`");
    static final ConfigKey<OnDeadLetter> RULE_ON_DEAD_LETTER = add(ROUTES_ON_DEAD_LETTER
            .withPath("router.routes.rules[].on-dead-letter")
            .inheriting("as in `router.routes.on-dead-letter`"));
    static final ConfigKey<Boolean> RULE_AUDIT = add(new ConfigKey<>(
            "router.routes.rules[].audit",
            ValueType.BOOLEAN,
            null,
            "as in `router.routes.audit`",
            "Copies events to the audit feed."));
    static final RetryKeys ROUTER_RETRY = retry("router.retry", RetryPolicy.EVENTS, ROUTER_ATTEMPTS_DESCRIPTION, null);
    static final ConfigKey<Guarantee> GUARANTEE = key(
            "router.guarantee",
            ValueType.oneOf(Guarantee.class),
            Guarantee.EXACTLY_ONCE,
            "Guarantee for `read_committed` consumers.");
    static final ConfigKey<Duration> COMMIT_INTERVAL = key(
            "router.commit-interval",
            ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofSeconds(30)),
            Duration.ofMillis(20),
            "Time between commits; longer behind a backlog.");
    static final ConfigKey<Integer> THREADS =
            key("router.threads", ValueType.NUMBER.between(1, 64), 1, "Stream threads.");
    static final ConfigKey<String> STATE_DIRECTORY =
            key("router.state-directory", ValueType.TEXT, ".tailrace/state", "Directory of the state stores.");
    static final ConfigKey<String> INSTANCE_ID =
            key("router.instance-id", ValueType.TEXT, "${HOSTNAME:-tailrace-1}", "Static group member id.");
    static final ConfigKey<Boolean> STREAMS_ERROR_HEADERS = key(
            "router.streams-error-headers",
            ValueType.BOOLEAN,
            false,
            "Adds `__streams.errors.*` headers to dead letters.");

    static final ConfigKey<Integer> WORKERS =
            key("executor.workers", ValueType.NUMBER.between(1, 1000), 8, "Concurrent command handlers.");
    static final RetryKeys EXECUTOR_RETRY = retry("executor.retry", RetryPolicy.COMMANDS, ATTEMPTS_DESCRIPTION, null);
    static final RetryKeys RETRY_BY_NAME =
            retry("executor.retry-by-name.*", RetryPolicy.COMMANDS, ATTEMPTS_DESCRIPTION, "as in `executor.retry`");
    static final ConfigKey<OnDeadLetter> ON_DEAD_LETTER_BY_NAME = add(ROUTES_ON_DEAD_LETTER
            .withPath("executor.retry-by-name.*.on-dead-letter")
            .inheriting("as for the unversioned name or a wider pattern, else `executor.on-dead-letter`"));
    static final ConfigKey<OnDeadLetter> EXECUTOR_ON_DEAD_LETTER =
            add(ROUTES_ON_DEAD_LETTER.withPath("executor.on-dead-letter"));
    static final ConfigKey<Duration> HANDLER_TIMEOUT = key(
            "executor.handler-timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofSeconds(270)),
            Duration.ofSeconds(60),
            "Time limit of a handler.");
    static final ConfigKey<MissingHandler> ON_MISSING_HANDLER = key(
            "executor.on-missing-handler",
            ValueType.oneOf(MissingHandler.class),
            MissingHandler.DEAD,
            "Treatment of commands whose name has had no handler for `missing-handler-timeout`.");
    static final ConfigKey<Duration> MISSING_HANDLER_TIMEOUT = add(ConfigKey.of(
                    "executor.missing-handler-timeout",
                    ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
                    ExecutorConfig.MISSING_HANDLER_TIMEOUT,
                    "How long the rows of a name wait for a handler before they become dead letters.")
            .inheriting("7d, or 0s if `on-missing-handler` is set"));
    static final ConfigKey<String> SWITCHED_OFF = key(
            "executor.switched-off.*",
            ValueType.TEXT,
            "",
            "Disables a command name or pattern here; the value is the reason.");
    static final ConfigKey<Duration> EXECUTOR_STOP_TIMEOUT = key(
            "executor.stop-timeout",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofMinutes(5)),
            Duration.ofSeconds(3),
            "Time for handlers to finish at shutdown.");
    static final ConfigKey<Duration> EXTERNAL_LEASE = key(
            "executor.external-lease",
            ValueType.DURATION.between(Duration.ofSeconds(1), Duration.ofHours(1)),
            ExecutorConfig.EXTERNAL_LEASE,
            "Lease of an external handler.");
    static final ConfigKey<String> WEBHOOK_URL =
            required("executor.webhooks.*.url", ValueType.TEXT, "Receiver. Never printed.");
    static final ConfigKey<Duration> WEBHOOK_TIMEOUT = key(
            "executor.webhooks.*.timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofHours(1)),
            Duration.ofSeconds(10),
            "Response timeout.");
    static final ConfigKey<Duration> WEBHOOK_CONNECT_TIMEOUT = key(
            "executor.webhooks.*.connect-timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofMinutes(1)),
            Duration.ofSeconds(5),
            "Connection timeout.");
    static final ConfigKey<Duration> WEBHOOK_RETRY_AFTER = key(
            "executor.webhooks.*.retry-after",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofHours(1)),
            Duration.ofSeconds(10),
            "Delay while the receiver is unavailable.");
    static final ConfigKey<Boolean> WEBHOOK_ALLOW_PRIVATE =
            key("executor.webhooks.*.allow-private", ValueType.BOOLEAN, false, "Allows private addresses.");
    static final ConfigKey<String> WEBHOOK_HEADERS =
            key("executor.webhooks.*.headers.*", ValueType.TEXT, "", "Request headers. Never printed.");

    static final ConfigKey<String> SUBSCRIPTION_EVENTS =
            required("subscriptions.*.events", ValueType.NAMES, "Event patterns.");
    static final ConfigKey<From> SUBSCRIPTION_FROM =
            key("subscriptions.*.from", ValueType.oneOf(From.class), From.EARLIEST, "Where a new subscription starts.");
    static final ConfigKey<Integer> SUBSCRIPTION_WORKERS =
            key("subscriptions.*.workers", ValueType.NUMBER.between(1, 1000), 4, "Concurrent handlers.");
    static final RetryKeys SUBSCRIPTION_RETRY =
            retry("subscriptions.*.retry", RetryPolicy.EVENTS, ATTEMPTS_DESCRIPTION, null);
    static final ConfigKey<OnDeadLetter> SUBSCRIPTION_ON_DEAD_LETTER =
            add(ROUTES_ON_DEAD_LETTER.withPath("subscriptions.*.on-dead-letter"));
    static final ConfigKey<MissingHandler> SUBSCRIPTION_ON_MISSING_HANDLER = key(
            "subscriptions.*.on-missing-handler",
            ValueType.oneOf(MissingHandler.class),
            MissingHandler.DEAD,
            "Treatment of events whose name has had no handler for `missing-handler-timeout`.");
    static final ConfigKey<Duration> SUBSCRIPTION_MISSING_HANDLER_TIMEOUT =
            add(MISSING_HANDLER_TIMEOUT.withPath("subscriptions.*.missing-handler-timeout"));
    static final ConfigKey<String> SUBSCRIPTION_SWITCHED_OFF = key(
            "subscriptions.*.switched-off.*",
            ValueType.TEXT,
            "",
            "Disables an event name or pattern here; the value is the reason.");

    static final ConfigKey<String> REDACT_EVENTS =
            key("redact.events.*", ValueType.PATHS, "", "Secrets, by event pattern.");
    static final ConfigKey<String> REDACT_COMMANDS =
            key("redact.commands.*", ValueType.PATHS, "", "Secrets, by command pattern.");
    static final ConfigKey<Scrub> SCRUB =
            key("redact.scrub", ValueType.oneOf(Scrub.class), Scrub.ON_DONE, "When secrets are erased from rows.");

    static final ConfigKey<Duration> RETENTION_DONE = key(
            "retention.done",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            RetentionConfig.DEFAULT_DONE,
            "Retention of finished rows; 0s is unlimited.");
    static final ConfigKey<Duration> RETENTION_DEAD = key(
            "retention.dead",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            RetentionConfig.DEFAULT_DEAD,
            "Retention of dead letters; 0s is unlimited.");
    static final ConfigKey<Duration> RETENTION_EVERY = key(
            "retention.every",
            ValueType.DURATION.between(Duration.ofMinutes(1), Duration.ofDays(30)),
            RetentionConfig.DEFAULT_INTERVAL,
            "Time between purges.");

    static final ConfigKey<Duration> VERIFY_EVERY = key(
            "verify.every",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofMinutes(30)),
            VerifyConfig.DEFAULT_INTERVAL,
            "Time between upkeep's verifications of recent rows; 0s turns them off.");
    static final ConfigKey<Integer> VERIFY_MAX_RECORDS = key(
            "verify.max-records",
            ValueType.NUMBER.between(1, 1_000_000_000),
            VerifyConfig.DEFAULT_MAX_RECORDS,
            "Raw records that one verification covers; it leaves out older ones.");

    static final ConfigKey<Boolean> HTTP_ENABLED =
            key("http.enabled", ValueType.BOOLEAN, true, "Serves metrics and health.");
    static final ConfigKey<String> HTTP_HOST =
            key("http.host", AddressParser.LISTEN_HOST, "127.0.0.1", "Listen address.");
    static final ConfigKey<Integer> HTTP_PORT =
            key("http.port", ValueType.NUMBER.between(0, 65_535), 9464, "0 takes a free port.");

    static final ConfigKey<Boolean> CONSOLE_ENABLED =
            key("console.enabled", ValueType.BOOLEAN, false, "`run` serves the web console.");
    static final ConfigKey<String> CONSOLE_HOST = key(
            "console.host",
            AddressParser.LISTEN_HOST,
            ConsoleConfig.DEFAULT_HOST,
            "Listen address. Needs `users` unless loopback.");
    static final ConfigKey<Integer> CONSOLE_PORT = key(
            "console.port", ValueType.NUMBER.between(0, 65_535), ConsoleConfig.DEFAULT_PORT, "0 takes a free port.");
    static final ConfigKey<Boolean> CONSOLE_READ_ONLY =
            key("console.read-only", ValueType.BOOLEAN, true, "Refuses all actions.");
    static final ConfigKey<Boolean> CONSOLE_SHOW_PAYLOADS =
            key("console.show-payloads", ValueType.BOOLEAN, false, "Shows redacted payloads.");
    static final ConfigKey<String> CONSOLE_USERS =
            key("console.users.*", ValueType.TEXT, "", "That user's password. Never printed.");

    static final List<ConfigKey<?>> ALL = List.copyOf(DECLARED);

    private ConfigKeys() {}

    /** The three keys of a retry policy. */
    record RetryKeys(
            ConfigKey<Duration> base,
            ConfigKey<Duration> cap,
            ConfigKey<Integer> maxAttempts,
            RetryPolicy defaultValue) {}

    private static RetryKeys retry(String section, RetryPolicy policy, String attempts, @Nullable String inherited) {
        ConfigKey<Duration> base = ConfigKey.of(
                section + ".base",
                ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofDays(1)),
                policy.base(),
                "First retry delay.");
        ConfigKey<Duration> cap = ConfigKey.of(
                section + ".cap",
                ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofDays(7)),
                policy.cap(),
                "Longest retry delay.");
        ConfigKey<Integer> max = ConfigKey.of(
                section + ".max-attempts",
                ValueType.NUMBER.between(1, RetryPolicy.MOST_ATTEMPTS),
                policy.maxAttempts(),
                attempts);
        return new RetryKeys(
                add(base.inheriting(inherited)),
                add(cap.inheriting(inherited)),
                add(max.inheriting(inherited)),
                policy);
    }

    private static ConfigKey<String> required(String path, ValueType<String> type, String description) {
        return add(new ConfigKey<>(path, type, null, null, description));
    }

    private static <T extends Comparable<? super T>> ConfigKey<T> key(
            String path, ValueType<T> type, T defaultValue, String description) {
        return add(ConfigKey.of(path, type, defaultValue, description));
    }

    private static <T extends Comparable<? super T>> ConfigKey<T> add(ConfigKey<T> key) {
        DECLARED.add(key);
        return key;
    }
}
