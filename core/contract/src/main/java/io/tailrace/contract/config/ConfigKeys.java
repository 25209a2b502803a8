package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigKey.NOT_SET;

import io.tailrace.contract.config.ContractsConfig.Subjects;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.RedactConfig.Scrub;
import io.tailrace.contract.config.RoutesConfig.Default;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.WebhookConfig.ServerErrors;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import io.tailrace.contract.schedule.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All configuration keys. A key that is declared here is read, checked, shown, and printed on the reference page in this
 * order. {@link ConfigReader} passes its value to the record of its section.
 */
public final class ConfigKeys {

    private static final List<ConfigKey<?>> DECLARED = new ArrayList<>();

    private static final String FROM_POOL = "Spring's DataSource supplies it";
    private static final String DECLARED_BY_HANDLER = "a handler declares it";
    private static final String AFTER_TIMEOUT = "dead, after `missing-handler-timeout`";

    private static final String ATTEMPTS_DESCRIPTION =
            "The row becomes a dead letter when this many attempts have failed. With more attempts, a row"
                    + " survives a longer fault, but blocks its ordering key for longer.";
    private static final String ROUTER_ATTEMPTS_DESCRIPTION =
            "How often the router tries an event that has no route. Values above 2 act"
                    + " like 2. An event whose destination is unavailable uses no attempts, and waits without limit.";

    static final ConfigKey<String> NAMESPACE = required(
            "namespace",
            ValueType.TEXT,
            ("The prefix of the names of topics and consumer groups, and a part of the names of"
                            + " replication slots, so that installations can share servers. Use 1 to %d characters"
                            + " of a-z, 0-9, `_` and `-`, beginning with a letter. The namespace cannot be changed"
                            + " later.")
                    .formatted(Namespace.MAX_LENGTH));

    static final ConfigKey<String> SOURCE_NAME = optional(
            "source.name",
            ValueType.TEXT,
            "the database",
            ("Identifies this database in the names of its replication slot, publication and"
                            + " consumer groups, and in the header `ce_source`. Use 1 to %d letters, digits, `_`,"
                            + " `-` and `.`. The name cannot be changed later. If you rename the database, set the"
                            + " old name here.")
                    .formatted(SourceConfig.MAX_NAME_LENGTH));
    static final ConfigKey<String> SOURCE_HOST = add(ConfigKey.of(
                    "source.host",
                    AddressParser.DATABASE_HOST,
                    "localhost",
                    "The name or address of the PostgreSQL server. The engine needs a direct connection, while the"
                            + " other parts may go through a connection pooler.")
            .unless(FROM_POOL));
    static final ConfigKey<Integer> SOURCE_PORT = add(
            ConfigKey.of("source.port", ValueType.NUMBER.between(1, 65_535), 5432, "The port of the PostgreSQL server.")
                    .unless(FROM_POOL));
    static final ConfigKey<String> SOURCE_DATABASE = required(
            "source.database",
            AddressParser.DATABASE,
            "The database that holds Tailrace's tables. Your application's data must be in the same database, so"
                    + " that one transaction can write both.");
    static final ConfigKey<String> SOURCE_USER = required(
            "source.user", ValueType.TEXT, "The role with which this process logs in. Handlers run as this role too.");
    static final ConfigKey<String> SOURCE_PASSWORD = secret(
            "source.password",
            ValueType.TEXT,
            "The role's password. Write `${file:/path}` to keep the password out of the configuration."
                    + " Each login reads the file again, so rotating the password needs no restart.");
    static final ConfigKey<String> SOURCE_SSL_MODE = optional(
            "source.sslmode",
            ValueType.oneOf(List.of("disable", "allow", "prefer", "require", "verify-ca", "verify-full")),
            "verify-full, but prefer for a loopback address without `sslrootcert`",
            "Whether connections use TLS and verify the server, as in libpq. Without this setting and"
                    + " `sslrootcert`, the JVM's authorities verify a server on another host. An address from Spring's"
                    + " DataSource keeps that DataSource's mode.");
    static final List<ConfigKey<String>> SOURCE_TLS = List.of(
            key(
                    "source.sslrootcert",
                    ValueType.TEXT,
                    "",
                    "The certificate authorities (CAs) that may sign the server's certificate: a PEM"
                            + " file, or `system` for the JVM's truststore."),
            key(
                    "source.sslcert",
                    ValueType.TEXT,
                    "",
                    "The PEM file with the client's certificate, if the server asks for one."),
            key("source.sslkey", ValueType.TEXT, "", "The file with the private key of the client's certificate."),
            secret(
                    "source.sslpassword",
                    ValueType.TEXT,
                    "The password of the `sslkey` file, if the file is encrypted."));
    static final ConfigKey<String> SOURCE_PROPERTIES = secret(
            "source.properties.*",
            ValueType.TEXT,
            "Further properties for the JDBC driver, for example for Kerberos. Properties that would change"
                    + " transactions, sockets or results are refused. The values are never printed.");
    static final ConfigKey<String> SOURCE_SCHEMA = key(
            "source.tables.schema",
            ValueType.TEXT,
            TableNames.DEFAULT.schema(),
            "The schema that holds Tailrace's tables and functions. Choose the schema and the table names"
                    + " before the first migration.");
    static final ConfigKey<String> SOURCE_OUTBOX = key(
            "source.tables.outbox",
            ValueType.TEXT,
            TableNames.DEFAULT.outbox(),
            "The name of the table into which applications insert events.");
    static final ConfigKey<String> SOURCE_INTERNAL_COMMAND = key(
            "source.tables.internal-command",
            ValueType.TEXT,
            TableNames.DEFAULT.internalCommand(),
            "The name of the table into which applications insert commands.");

    static {
        // Each element of sources has the keys of source, but takes nothing from Spring's DataSource.
        for (ConfigKey<?> key : List.copyOf(DECLARED)) {
            if (key.path().startsWith("source.")) {
                ConfigKey<?> copy = key.withPath(key.path().replaceFirst("source", "sources[]"));
                DECLARED.add(String.valueOf(key.rule()).endsWith(FROM_POOL) ? copy.describing(null) : copy);
            }
        }
    }

    static final ConfigKey<String> BOOTSTRAP_SERVERS = required(
            "kafka.bootstrap-servers",
            ValueType.COMMA_SEPARATED,
            "The brokers to contact first, as `host:port` and separated by commas. List several, so that a"
                    + " process can start while one is down.");
    static final ConfigKey<Boolean> MARKER_BUG_WARNING = key(
            "kafka.marker-bug-warning",
            ValueType.BOOLEAN,
            true,
            "Whether to warn that brokers since Kafka 4.3 have a bug that can lose rows (KAFKA-20734). Turn"
                    + " it off if your brokers are patched.");
    static final ConfigKey<String> KAFKA_PROPERTIES = secret(
            "kafka.properties.*",
            ValueType.TEXT,
            "Further properties for Kafka's clients and for Kafka Streams, for example for TLS and SASL."
                    + " Properties that would break a delivery guarantee are refused. The values are never printed.");

    static final ConfigKey<Integer> PARTITIONS = add(ConfigKey.of(
                    "topics.partitions",
                    ValueType.NUMBER.between(1, 1000),
                    3,
                    "The number of partitions of the topics that carry rows. Routers and executors share"
                            + " their work by partition, so this number limits how many of them can work in"
                            + " parallel. Only `topics grow` can raise the number later. New destination topics get"
                            + " the same number if you set it, and otherwise at least 12 partitions.")
            .unless("the namespace exists with another count"));
    static final ConfigKey<Integer> REPLICATION = add(ConfigKey.of(
                    "topics.replication",
                    ValueType.NUMBER.between(1, 32),
                    3,
                    "The replication factor: how many brokers hold a replica of each new topic. Lower it"
                            + " only for a cluster with fewer brokers.")
            .unless("the cluster has a single node, which gets 1"));
    static final ConfigKey<Integer> MIN_INSYNC_REPLICAS = add(ConfigKey.of(
                    "topics.min-insync-replicas",
                    ValueType.NUMBER.between(1, 32),
                    2,
                    "Kafka's `min.insync.replicas`: how many replicas must be in sync for a write to"
                            + " succeed. The value must not exceed `topics.replication`. If the two are equal,"
                            + " writes wait while any broker with a replica is down. With 1, the loss of one broker"
                            + " can lose rows.")
            .unless("topics have only one copy"));
    static final ConfigKey<Boolean> AUTO_CREATE = key(
            "topics.auto-create",
            ValueType.BOOLEAN,
            true,
            "Whether Tailrace creates missing topics, including destinations. Turn it off if another tool"
                    + " manages your topics. At startup, Tailrace then prints the commands that create the missing"
                    + " internal topics.");
    static final ConfigKey<Long> MAX_MESSAGE_BYTES = key(
            "topics.max-message-bytes",
            ValueType.SIZE.between(64L << 10, 64L << 20),
            1L << 20,
            "The maximum size of a Kafka message, including its record key and headers. A larger event"
                    + " becomes a dead letter. Topics whose records gain headers, such as retry, redelivery and dead"
                    + " letter topics, accept 64KiB more.");
    static final ConfigKey<Duration> RAW_RETENTION = key(
            "topics.raw-retention",
            ValueType.DURATION.between(Duration.ofDays(14), Duration.ofDays(3650)),
            Duration.ofDays(30),
            "The retention time of the raw topics, the commands topic, the audit feed and the"
                    + " destinations that Tailrace creates. A recovery or rerun can look back only this far, so keep"
                    + " the time at least as long as `retention.done`. A longer time needs more disk space on the"
                    + " brokers.");
    static final ConfigKey<Boolean> HISTORY = key(
            "topics.history",
            ValueType.BOOLEAN,
            true,
            "Whether the parts record counts and incidents in a topic, for `tailrace history` and the console's"
                    + " charts and rates. Turning the history off does not affect the delivery of rows.");

    static final ConfigKey<OutboxMode> OUTBOX_MODE = key(
            "outbox.mode",
            ValueType.oneOf(OutboxMode.class),
            OutboxMode.TABLE,
            "How events are written by handlers, and by the client of an application that embeds"
                    + " Tailrace. `table` inserts a row. `message` writes only to the WAL. That leaves nothing to"
                    + " vacuum, but you cannot query the events, or recover them if the replication slot is lost."
                    + " The engine captures both forms in either mode.");

    static final ConfigKey<Duration> POLL_INTERVAL = optional(
            "engine.poll-interval",
            ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofSeconds(5)),
            "adapts to the load",
            "How long the engine waits for more rows before it sends a batch that is not full. By"
                    + " default, the engine sends a row at once, and adapts the pause after each Kafka commit to how"
                    + " long its commits take. Set an interval only to have fewer Kafka transactions, at the cost of"
                    + " latency.");
    static final ConfigKey<Integer> MAX_BATCH_SIZE = key(
            "engine.max-batch-size",
            ValueType.NUMBER.between(1, 100_000),
            2048,
            "The maximum number of rows in a batch. The engine commits each batch in one Kafka"
                    + " transaction. Larger batches need fewer commits for a backlog, but more memory.");
    static final ConfigKey<Integer> MAX_QUEUE_SIZE = key(
            "engine.max-queue-size",
            ValueType.NUMBER.between(2, 1_000_000),
            8192,
            "The maximum number of rows that the engine reads ahead while it writes a batch. The value must exceed"
                    + " `engine.max-batch-size`.");
    static final ConfigKey<Long> MAX_QUEUE_BYTES = key(
            "engine.max-queue-bytes",
            ValueType.SIZE.between(1L << 20, 1L << 34),
            64L << 20,
            "The maximum number of bytes that the engine reads ahead, including the batch that it is writing. This limits"
                    + " how much heap large payloads can use.");
    static final ConfigKey<Duration> HEARTBEAT_INTERVAL = key(
            "engine.heartbeat-interval",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofMinutes(5)),
            Duration.ofSeconds(5),
            "How often the engine writes a heartbeat to the WAL. Heartbeats advance the replication slot"
                    + " while the tables are idle, so that PostgreSQL can drop old WAL. Heartbeats also show that"
                    + " change data capture works, so a longer interval delays the report of a stalled engine.");
    static final ConfigKey<Duration> ENGINE_STOP_TIMEOUT = key(
            "engine.stop-timeout",
            ValueType.DURATION.between(Duration.ofSeconds(1), Duration.ofSeconds(9)),
            Duration.ofSeconds(5),
            "How long the engine waits for embedded Debezium to stop. If Debezium has not stopped by then, the whole"
                    + " process exits with status 70 to free the replication slot.");

    static final ConfigKey<Default> ROUTES_DEFAULT = key(
            "router.routes.default",
            ValueType.oneOf(Default.class),
            Default.CONTEXT,
            "What happens to events that match no routing rule. `context` sends them to"
                    + " `<namespace>.events.<first segment>`. `none` sends them to the dead letter queue, so that"
                    + " events reach only the topics that a rule names.");
    static final ConfigKey<Boolean> ROUTES_AUDIT = key(
            "router.routes.audit",
            ValueType.BOOLEAN,
            true,
            "Whether each delivered event is also copied to the audit feed, without its secrets. The copy is"
                    + " a second write for each event, and tells `verify` and the console where the event went.");
    private static final ConfigKey<OnDeadLetter> ON_DEAD_LETTER = ConfigKey.of(
            "on-dead-letter",
            ValueType.choiceOf(List.of(OnDeadLetter.CONTINUE, OnDeadLetter.HALT_KEY)),
            OnDeadLetter.HALT_KEY,
            "What happens to the later rows of an ordering key when a row goes to the dead letter queue."
                    + " With `halt-key`, they wait until an operator replays, skips or discards the dead letter."
                    + " With `continue`, they proceed. Use `continue` where each row is useful by itself, as"
                    + " notifications are.");
    static final ConfigKey<OnDeadLetter> ROUTES_ON_DEAD_LETTER = add(ON_DEAD_LETTER
            .withPath("router.routes.on-dead-letter")
            .unless("the row comes from a moved table, or the receiver has invented its key"));
    static final ConfigKey<String> RULE_PATTERN = required(
            "router.routes.rules[].pattern",
            ValueType.TEXT,
            "The events to which the rule applies: a name, a name with its version, a prefix such as"
                    + " `sales.*`, or `*`. The most specific pattern wins, whatever the order of the rules.");
    static final ConfigKey<String> RULE_TOPIC = optional(
            "router.routes.rules[].topic",
            ValueType.TEXT,
            "the default route",
            "The topic to which these events go. The topic may contain the placeholders `{name}`,"
                    + " `{version}` and `{context}`, which is the first segment of the event's name.");
    static final ConfigKey<String> RULE_LEGACY_TOPIC = key(
            "router.routes.rules[].legacy-topic",
            ValueType.TEXT,
            "",
            "A second topic that gets the same events in the same transaction, for use while consumers migrate"
                    + " to a new topic. If either topic is down, the events wait.");
    static final ConfigKey<PartitionKey> RULE_PARTITION_KEY = key(
            "router.routes.rules[].partition-key",
            ValueType.PARTITION_KEY,
            PartitionKey.ORDERING_KEY,
            "Which value becomes the Kafka record key at the destination, and so chooses the partition."
                    + " With any value but the ordering key, order is guaranteed only among events with the same"
                    + " value. An event that lacks the value keeps its usual record key.");
    static final RetryKeys RULE_RETRY = retry(
            "router.routes.rules[].retry", RetryPolicy.EVENTS, ROUTER_ATTEMPTS_DESCRIPTION, "as in `router.retry`");
    static final ConfigKey<OnDeadLetter> RULE_ON_DEAD_LETTER = add(ON_DEAD_LETTER
            .withPath("router.routes.rules[].on-dead-letter")
            .inheriting("as in `router.routes.on-dead-letter`"));
    static final ConfigKey<Boolean> RULE_AUDIT = optional(
            "router.routes.rules[].audit",
            ValueType.BOOLEAN,
            "as in `router.routes.audit`",
            "Whether the events of this rule are also copied to the audit feed.");
    static final RetryKeys ROUTER_RETRY = retry("router.retry", RetryPolicy.EVENTS, ROUTER_ATTEMPTS_DESCRIPTION, null);
    static final ConfigKey<String> GUARANTEE = key(
            "router.guarantee",
            ValueType.only(
                    "exactly-once",
                    "at-least-once no longer exists, because it could lose rows. Remove this key. If routers have"
                            + " run with at-least-once, first let them catch up, and stop them all cleanly"),
            "exactly-once",
            "The router always writes in Kafka transactions, so you can omit this key.");
    static final ConfigKey<Duration> COMMIT_INTERVAL = optional(
            "router.commit-interval",
            ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofSeconds(30)),
            "adapts to the load",
            "The minimum time between two commits of the router. Consumers see events only after a"
                    + " commit. By default, the router commits as soon as it has routed what the engine committed,"
                    + " and adapts the pause between commits to how long its commits take. While it works through a"
                    + " backlog, the router extends the interval to as much as 200 ms.");
    static final ConfigKey<Integer> THREADS = key(
            "router.threads",
            ValueType.NUMBER.between(1, 64),
            1,
            "How many threads of this router process partitions. Raise it if the router falls behind and has"
                    + " cores to spare. All routers together can use at most `topics.partitions` threads.");
    static final ConfigKey<String> STATE_DIRECTORY = key(
            "router.state-directory",
            ValueType.TEXT,
            ".tailrace/state",
            "The directory of the Kafka Streams state store, which is the router's local copy of"
                    + " scheduled and waiting rows. Each router needs its own directory. Use a disk that survives a"
                    + " restart, or the router must first rebuild the store from Kafka.");
    static final ConfigKey<String> INSTANCE_ID = add(ConfigKey.of(
                    "router.instance-id",
                    ValueType.TEXT,
                    "${HOSTNAME:-tailrace-1}",
                    "Identifies this router in its consumer group. Give each router its own id, and keep"
                            + " the id across restarts, so that a router that has crashed need not wait for its old"
                            + " session to expire.")
            .describing("the variable `HOSTNAME`, else tailrace-1"));
    static final ConfigKey<Boolean> STREAMS_ERROR_HEADERS = key(
            "router.streams-error-headers",
            ValueType.BOOLEAN,
            false,
            "Whether dead letters repeat their error in the headers `__streams.errors.*`. Turn it on for"
                    + " tools that read the dead letters of Kafka Streams.");

    static final ConfigKey<Integer> WORKERS = add(ConfigKey.of(
                    "executor.workers",
                    ValueType.NUMBER.between(1, 1000),
                    8,
                    "How many command handlers run at the same time for each source, not counting spare"
                            + " workers and the workers of external handlers. Each worker needs a database"
                            + " connection. More workers do not speed up a single key, because its commands run one"
                            + " at a time.")
            .unless("Spring's DataSource has too few connections"));
    static final ConfigKey<Integer> EXTERNAL_WORKERS = optional(
            "executor.external-workers",
            ValueType.NUMBER.between(1, ExecutorConfig.MAX_EXTERNAL_WORKERS),
            "that of `workers`",
            "How many commands of each name with an external handler or webhook run at the same time, not counting"
                    + " spare workers. These workers need no further database connections.");
    static final RetryKeys EXECUTOR_RETRY = retry("executor.retry", RetryPolicy.COMMANDS, ATTEMPTS_DESCRIPTION, null);
    static final RetryKeys RETRY_BY_NAME = retry(
            "executor.retry-by-name.*",
            RetryPolicy.COMMANDS,
            ATTEMPTS_DESCRIPTION,
            "as a handler declares, as in a wider pattern, or as in `executor.retry`");
    static final ConfigKey<OnDeadLetter> ON_DEAD_LETTER_BY_NAME = add(
            ON_DEAD_LETTER
                    .withPath("executor.retry-by-name.*.on-dead-letter")
                    .inheriting(
                            "as a handler declares, else as for the unversioned name, a wider pattern or `executor.on-dead-letter`"));
    static final ConfigKey<OnDeadLetter> EXECUTOR_ON_DEAD_LETTER =
            add(ON_DEAD_LETTER.withPath("executor.on-dead-letter").unless("a schedule has inserted the command"));
    static final ConfigKey<Duration> HANDLER_TIMEOUT = key(
            "executor.handler-timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofSeconds(270)),
            Duration.ofSeconds(60),
            "How long a handler of a command or an event may run. A handler that runs longer is"
                    + " interrupted and its transaction is rolled back, which counts as a failed attempt. A handler"
                    + " keeps a transaction open, so use an external handler for long work.");
    static final ConfigKey<MissingHandler> ON_MISSING_HANDLER = add(ConfigKey.of(
                    "executor.on-missing-handler",
                    ValueType.oneOf(MissingHandler.class),
                    MissingHandler.DEAD,
                    "What happens to commands whose name has no handler. With `wait` they wait without limit, and block"
                            + " their keys. With `dead` they become dead letters at once, unless `missing-handler-timeout` is set too.")
            .describing(AFTER_TIMEOUT));
    static final ConfigKey<Duration> MISSING_HANDLER_TIMEOUT = optional(
            "executor.missing-handler-timeout",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            "7d, or 0s if `on-missing-handler` is set",
            "How long rows whose name has no handler wait before they become dead letters. The wait"
                    + " covers restarts and late deployments. The timeout ends it for a misspelt name.");
    static final ConfigKey<String> SWITCHED_OFF = key(
            "executor.switched-off.*",
            ValueType.TEXT,
            "",
            "Keeps this process from running the commands of a name or pattern. The commands wait for"
                    + " another executor, without using attempts. The value is the reason that operators see.");
    static final ConfigKey<Duration> EXECUTOR_STOP_TIMEOUT = add(ConfigKey.of(
                    "executor.stop-timeout",
                    ValueType.DURATION.between(Duration.ZERO, Duration.ofMinutes(5)),
                    Duration.ofSeconds(3),
                    "How long a graceful shutdown waits for running handlers. Handlers that have not"
                            + " finished by then are interrupted, and their rows run again later. If you raise the"
                            + " timeout, also give the process more time before your supervisor kills it.")
            .unless("Spring's timeout for a shutdown phase decides it"));
    static final ConfigKey<Duration> EXTERNAL_LEASE = key(
            "executor.external-lease",
            ValueType.DURATION.between(Duration.ofSeconds(1), Duration.ofHours(1)),
            ExecutorConfig.EXTERNAL_LEASE,
            "How long the lease of an external handler or webhook on a row lasts. The executor renews the"
                    + " lease each time that a third of this time has passed. If an executor dies, the row's"
                    + " ordering key waits until the lease expires. A shorter lease is lost more easily, and the row"
                    + " then runs again. A webhook's lease lasts at least until its request has timed out.");
    static final ConfigKey<String> WEBHOOK_URL = add(new ConfigKey<>(
            "executor.webhooks.*.url",
            ValueType.TEXT,
            null,
            null,
            true,
            "The http or https URL to which each payload is posted. The URL is never printed, because it"
                    + " may contain a token."));
    static final ConfigKey<Duration> WEBHOOK_TIMEOUT = key(
            "executor.webhooks.*.timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofHours(1)),
            Duration.ofSeconds(10),
            "The longest time that a healthy endpoint takes to answer. After this time, the executor"
                    + " logs a warning, and the request gets a grace period of one minute, or six times the"
                    + " timeout if that is less. A request that is still unanswered then counts as a failed attempt.");
    static final ConfigKey<Duration> WEBHOOK_CONNECT_TIMEOUT = key(
            "executor.webhooks.*.connect-timeout",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofMinutes(1)),
            Duration.ofSeconds(5),
            "How long to wait for a connection. If no connection is made in this time, the endpoint"
                    + " counts as unavailable, and the row waits without using an attempt.");
    static final ConfigKey<Duration> WEBHOOK_RETRY_AFTER = key(
            "executor.webhooks.*.retry-after",
            ValueType.DURATION.between(Duration.ofMillis(100), Duration.ofHours(1)),
            Duration.ofSeconds(10),
            "How long a row waits when the endpoint is unavailable and sends no `Retry-After` header.");
    static final ConfigKey<Boolean> WEBHOOK_ALLOW_PRIVATE = key(
            "executor.webhooks.*.allow-private",
            ValueType.BOOLEAN,
            false,
            "Whether the endpoint may have a private, loopback or other address that is not public. Turn it"
                    + " on for a service in your own network. Otherwise the rows for such an endpoint wait.");
    static final ConfigKey<String> WEBHOOK_HEADERS = secret(
            "executor.webhooks.*.headers.*",
            ValueType.TEXT,
            "Headers to send with each request, such as `Authorization`. The values are never printed.");
    static final ConfigKey<String> WEBHOOK_SECRET = secret(
            "executor.webhooks.*.secret",
            ValueType.TEXT,
            "The secret with which each request is signed, as Standard Webhooks specifies. A secret is"
                    + " `whsec_` followed by 24 to 64 random bytes in base64. To rotate secrets, give up to three,"
                    + " separated by spaces or line breaks. Each request then has a signature for each secret. A"
                    + " secret in a `${file:…}` is read again every ten seconds.");
    static final ConfigKey<Boolean> WEBHOOK_SEND_ORIGIN = optional(
            "executor.webhooks.*.send-origin",
            ValueType.BOOLEAN,
            "that of `allow-private`",
            "Whether a request carries the row's tenant, user, roles, cause, ordering key and application"
                    + " headers. Leave it off for a third party's endpoint.");
    static final ConfigKey<ServerErrors> WEBHOOK_SERVER_ERRORS = key(
            "executor.webhooks.*.server-errors",
            ValueType.oneOf(ServerErrors.class),
            ServerErrors.FAIL,
            "How HTTP 500 and similar responses are treated. With `fail`, the request counts as a failed"
                    + " attempt. With `wait`, the row waits without using an attempt, as after HTTP 502. Use `wait`"
                    + " for an endpoint that answers 500 while it is down.");

    static final ConfigKey<String> SUBSCRIPTION_EVENTS = optional(
            "subscriptions.*.events",
            ValueType.NAMES,
            "those of its handlers",
            "The events that the subscription handles, as names or as patterns such as `sales.*`.");
    static final ConfigKey<From> SUBSCRIPTION_FROM = add(ConfigKey.of(
                    "subscriptions.*.from",
                    ValueType.oneOf(From.class),
                    From.EARLIEST,
                    "Where a new subscription starts to read, like Kafka's `auto.offset.reset`. With"
                            + " `earliest`, the subscription handles every event that the raw topic retains. With"
                            + " `latest`, it handles only the events that arrive after its first start. Without a"
                            + " stated value, a new subscription waits if it may be another one under a new name.")
            .unless(DECLARED_BY_HANDLER));
    static final ConfigKey<Integer> SUBSCRIPTION_WORKERS = add(ConfigKey.of(
                    "subscriptions.*.workers",
                    ValueType.NUMBER.between(1, 1000),
                    4,
                    "How many handlers of this subscription run at the same time for each source, not counting spare"
                            + " workers. Each worker needs a"
                            + " database connection, unless the subscription has a webhook.")
            .unless("a handler declares it, or Spring's DataSource has too few connections"));
    static final RetryKeys SUBSCRIPTION_RETRY =
            retry("subscriptions.*.retry", RetryPolicy.EVENTS, ATTEMPTS_DESCRIPTION, DECLARED_BY_HANDLER);
    static final ConfigKey<OnDeadLetter> SUBSCRIPTION_ON_DEAD_LETTER = add(ON_DEAD_LETTER
            .withPath("subscriptions.*.on-dead-letter")
            .unless(DECLARED_BY_HANDLER + ", or the receiver has invented the event's key"));
    static final ConfigKey<MissingHandler> SUBSCRIPTION_ON_MISSING_HANDLER = add(ConfigKey.of(
                    "subscriptions.*.on-missing-handler",
                    ValueType.oneOf(MissingHandler.class),
                    MissingHandler.DEAD,
                    "What happens to events whose name has no handler. With `wait` they wait without limit, and block"
                            + " their keys. With `dead` they become dead letters at once, unless `missing-handler-timeout` is set too."
                            + " If you set neither key, events that no executor handles in any version become dead"
                            + " letters after two minutes, which neither stop their keys nor expire.")
            .describing("set aside; a new version is " + AFTER_TIMEOUT));
    static final ConfigKey<Duration> SUBSCRIPTION_MISSING_HANDLER_TIMEOUT =
            add(MISSING_HANDLER_TIMEOUT.withPath("subscriptions.*.missing-handler-timeout"));
    static final ConfigKey<String> SUBSCRIPTION_SWITCHED_OFF = key(
            "subscriptions.*.switched-off.*",
            ValueType.TEXT,
            "",
            "Keeps this process from handling the events of a name or pattern. The events wait for"
                    + " another executor, without using attempts. The value is the reason that operators see.");

    static {
        // A subscription's webhook has the keys of a command's. The reader finds either by its last segment.
        String commands = "executor.webhooks.*.";
        List.copyOf(DECLARED).stream()
                .filter(key -> key.path().startsWith(commands))
                .forEach(key -> add(key.withPath(key.path().replace(commands, "subscriptions.*.webhook."))));
    }

    static final ConfigKey<String> INBOUND_TOPICS = required(
            "inbound.*.topics",
            ValueType.COMMA_SEPARATED,
            "The sender's topics in this Kafka cluster, as a list or separated by commas. Patterns are not allowed.");
    static final ConfigKey<String> INBOUND_EVENT_NAME = key(
            "inbound.*.event-name",
            ValueType.TEXT,
            "{ce_type}",
            "A template for the name that a received event gets in this service. Each `{header}` stands"
                    + " for the value of that header, as in `sales.{eventType}`. A record that lacks the header"
                    + " becomes a dead letter.");
    static final ConfigKey<String> INBOUND_EVENT_ID = optional(
            "inbound.*.event-id",
            ValueType.TEXT,
            "the sender's id and the content",
            "A template for the id by which received events are deduplicated, such as `{MessageId}`. A"
                    + " later record with the same id is dropped, even if its content differs. With `position`, no"
                    + " record is dropped as a duplicate.");
    static final ConfigKey<String> INBOUND_KEY = optional(
            "inbound.*.key",
            ValueType.TEXT,
            "the record's key, or else its partition",
            "A template for the event's ordering key, such as `{customer}`. With `none`, the events have no key,"
                    + " and run in any order.");
    static final ConfigKey<Boolean> INBOUND_TRUST_ROLES = key(
            "inbound.*.trust-roles",
            ValueType.BOOLEAN,
            false,
            "Whether handlers get the user's roles as the sender states them. Turn it on only if everybody who may"
                    + " write these topics may also grant those roles.");
    static final ConfigKey<InboundConfig.Encoding> INBOUND_ENCODING = key(
            "inbound.*.encoding",
            ValueType.oneOf(InboundConfig.Encoding.class),
            InboundConfig.Encoding.PLAIN,
            "With `registry`, every value is decoded to JSON with its schema from the schema registry."
                    + " You do not need this if the sender is Tailrace, because Tailrace labels the records that it"
                    + " has encoded.");
    static final ConfigKey<String> INBOUND_SOURCE = optional(
            "inbound.*.source",
            ValueType.TEXT,
            "the only source",
            "The name of the source that stores the events. Required if there are several sources.");

    static final ConfigKey<String> SCHEDULE_COMMAND =
            required("schedules.*.command", ValueType.TEXT, "The name of the command to insert each time.");
    static final ConfigKey<String> SCHEDULE_CRON = key(
            "schedules.*.cron",
            ValueType.TEXT,
            "",
            "When the command is due, as a [cron expression](cron.md) in quotes. Set either this or `every`.");
    static final ConfigKey<Duration> SCHEDULE_EVERY = optional(
            "schedules.*.every",
            ValueType.DURATION,
            NOT_SET,
            "The interval between two commands, in whole seconds. Intervals are counted from 1970-01-01"
                    + " in UTC, so `1h` means each full hour, and a restart does not shift the times.");
    static final ConfigKey<String> SCHEDULE_ZONE =
            key("schedules.*.zone", ValueType.TEXT, "UTC", "The time zone of `cron`, such as `Europe/Berlin`.");
    static final ConfigKey<String> SCHEDULE_KEY = key(
            "schedules.*.key",
            ValueType.TEXT,
            "",
            "The ordering key of the commands, if they must run in order with other commands.");
    static final ConfigKey<String> SCHEDULE_PAYLOAD = secret(
            "schedules.*.payload",
            ValueType.text(KeyDefinition.Kind.TEXT, "JSON in quotes"),
            "The payload of the commands, such as `'{\"days\": 7}'`, in at most 65,536 characters. In"
                    + " Tailrace's own configuration file, you can also write the payload as YAML, without the"
                    + " quotes. The payload is stored in the database, so keep secrets out of it.");
    static final ConfigKey<String> SCHEDULE_TENANT_ID =
            key("schedules.*.tenant-id", ValueType.TEXT, "", "The tenant to which the commands belong.");
    static final ConfigKey<Schedule.Missed> SCHEDULE_MISSED = key(
            "schedules.*.missed",
            ValueType.oneOf(Schedule.Missed.class),
            Schedule.Missed.ONCE,
            "What happens to runs that were missed, for example while no executor ran. `once` catches up"
                    + " with only the latest missed run, and `all` with every missed run. `skip` drops missed runs,"
                    + " except the latest if it is at most a minute late.");
    static final ConfigKey<Schedule.Overlap> SCHEDULE_OVERLAP = key(
            "schedules.*.overlap",
            ValueType.oneOf(Schedule.Overlap.class),
            Schedule.Overlap.WAIT,
            "What happens to a run while an earlier run is still pending. With `wait`, the new run waits,"
                    + " and `missed` then applies. `skip` drops the new run. `allow` lets up to 100 runs be pending"
                    + " together.");
    static final ConfigKey<String> SCHEDULE_SOURCE = optional(
            "schedules.*.source",
            ValueType.TEXT,
            "the only source",
            "The name of the source that gets the commands. Required if there are several sources.");

    static final ConfigKey<String> LIMIT_COMMANDS = optional(
            "limits.*.commands",
            ValueType.NAMES,
            NOT_SET,
            "The command names or patterns that share this limit. Set either this or `subscription`.");
    static final ConfigKey<String> LIMIT_SUBSCRIPTION =
            optional("limits.*.subscription", ValueType.TEXT, NOT_SET, "The subscription whose handlers are limited.");
    static final ConfigKey<String> LIMIT_EVENTS = optional(
            "limits.*.events",
            ValueType.NAMES,
            "all",
            "The event names or patterns of the subscription that share this limit.");
    static final ConfigKey<Integer> LIMIT_MAX_RUNNING = optional(
            "limits.*.max-running",
            ValueType.NUMBER.between(1, 1_000_000),
            NOT_SET,
            "The concurrency limit: how many handlers may run at the same time.");
    static final ConfigKey<String> LIMIT_RATE = optional(
            "limits.*.rate",
            ValueType.TEXT,
            NOT_SET,
            "The rate limit: how many runs may start in any period, such as `5/s`, `100/m` or `10/30s`."
                    + " The period is 100ms to 1d. Failed runs count too. Bursts are allowed: with `5/s`, all five"
                    + " runs may start together.");
    static final ConfigKey<String> LIMIT_PER = optional(
            "limits.*.per",
            ValueType.oneOf(List.of("tenant")),
            NOT_SET,
            "Applies the limit to each tenant separately. The rows without a tenant count as one tenant.");

    static final ConfigKey<String> CONTRACTS_DIRECTORY = key(
            "contracts.directory",
            ValueType.TEXT,
            "",
            "The directory with a schema file for each event name and version: a path, which may be"
                    + " relative to the working directory, or `classpath:contracts`. The files can also declare"
                    + " which fields are secret.");
    static final ConfigKey<Boolean> CONTRACTS_ROUNDING = key(
            "contracts.rounding",
            ValueType.BOOLEAN,
            false,
            "Whether a time or a float may have more digits than its type in Avro or Protobuf holds. If"
                    + " so, encoding truncates a time to the type's unit, and rounds a float to the nearest value."
                    + " Decimals are never rounded.");
    static final ConfigKey<String> REGISTRY_URL = secret(
            "contracts.registry.url",
            ValueType.ADDRESSES,
            "The address of a Confluent-compatible schema registry. A registry is needed only to write or"
                    + " receive encoded topics. If you list several addresses of the registry, Tailrace tries the"
                    + " next address when a request fails. Schema ids are stored under the first address.");
    static final ConfigKey<String> REGISTRY_TOPICS = key(
            "contracts.registry.topics",
            ValueType.COMMA_SEPARATED,
            "",
            "A list of the destinations whose events the router encodes, where `*` stands for any text. Each event"
                    + " that goes there needs a contract. Other destinations get the JSON.");
    static final ConfigKey<Subjects> REGISTRY_SUBJECTS = key(
            "contracts.registry.subjects",
            ValueType.oneOf(Subjects.class),
            Subjects.TOPIC_RECORD,
            "The subject name strategy: whether a schema's subject is `<topic>-<record>`, `<topic>-value`"
                    + " or `<record>`. Choose `topic` only if each encoded topic carries one event name.");
    static final ConfigKey<String> REGISTRY_AUTHORIZATION = secret(
            "contracts.registry.authorization",
            ValueType.TEXT,
            "`<key>:<secret>` or `<user>:<password>` for Basic authentication, or else the value of the header"
                    + " `Authorization`, such as `Bearer ${file:/path}`. The file is read again, so a rotation needs no"
                    + " restart.");
    static final ConfigKey<String> REGISTRY_HEADERS = secret(
            "contracts.registry.headers.*",
            ValueType.TEXT,
            "A further header of each request to the registry, such as `target-sr-cluster`. The values are never printed.");
    static final ConfigKey<String> REGISTRY_SSL = secret(
            "contracts.registry.ssl.*",
            ValueType.TEXT,
            "A private certificate authority (CA) or a client certificate for the registry, in Kafka's"
                    + " `ssl.` properties without that prefix, such as `truststore.location` and"
                    + " `keystore.location`. The stores may be PEM, PKCS12 or JKS files. The values are never"
                    + " printed.");

    static final ConfigKey<String> REDACT_EVENTS = key(
            "redact.events.*",
            ValueType.PATHS,
            "",
            "The secret fields and headers of the events that match this name or pattern, such as"
                    + " `customer.card` or `headers.api-key`. All matching patterns apply.");
    static final ConfigKey<String> REDACT_COMMANDS = key(
            "redact.commands.*",
            ValueType.PATHS,
            "",
            "The secret fields and headers of the commands that match this name or pattern.");
    static final ConfigKey<Scrub> SCRUB = key(
            "redact.scrub",
            ValueType.oneOf(Scrub.class),
            Scrub.ON_DONE,
            "When secrets are erased from the rows in the database. `on-done` erases them once a row is"
                    + " finished, which costs an UPDATE and needs an executor. With `never` they stay until the row is"
                    + " deleted.");

    static final ConfigKey<Duration> RETENTION_DONE = key(
            "retention.done",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            Duration.ofDays(7),
            "How long events, inbox rows, and completed or cancelled commands stay in the tables; 0s"
                    + " keeps them for ever. A longer time makes the tables larger. A shorter time leaves fewer rows"
                    + " for a recovery, and shortens the time in which duplicates are recognized.");
    static final ConfigKey<Duration> RETENTION_DEAD = key(
            "retention.dead",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofDays(3650)),
            Duration.ZERO,
            "How long a dead letter is kept, counted from its last failure; 0s keeps it until it is replayed or"
                    + " discarded. After this time the dead letter expires and its row never takes effect, unless it"
                    + " stops an ordering key or is an event that was set aside. Finished inbox rows stay this long"
                    + " too, or 30 days with 0s, but at least for `retention.done`.");
    static final ConfigKey<Duration> RETENTION_EVERY = key(
            "retention.every",
            ValueType.DURATION.between(Duration.ofMinutes(1), Duration.ofDays(30)),
            Duration.ofHours(6),
            "How often upkeep deletes what has expired. A shorter interval deletes less each time, but"
                    + " searches the tables more often.");

    static final ConfigKey<Duration> VERIFY_EVERY = key(
            "verify.every",
            ValueType.DURATION.between(Duration.ZERO, Duration.ofMinutes(30)),
            Duration.ofMinutes(5),
            "How often upkeep verifies the rows since its last pass; 0s turns that off. Verifying costs about"
                    + " as much as one more consumer of each topic.");
    static final ConfigKey<Integer> VERIFY_MAX_RECORDS = key(
            "verify.max-records",
            ValueType.NUMBER.between(1, 1_000_000_000),
            250_000,
            "The maximum number of raw records that one verification pass covers, which limits the cost"
                    + " of a pass. If there are more records, the pass leaves out the older rows. Raise the value if"
                    + " `tailrace_upkeep_unverified_seconds_total` grows.");

    static final ConfigKey<Boolean> HTTP_ENABLED = key(
            "http.enabled",
            ValueType.BOOLEAN,
            true,
            "Whether the process serves `/metrics`, `/health/live` and `/health/ready`.");
    static final ConfigKey<String> HTTP_HOST = key(
            "http.host",
            AddressParser.LISTEN_HOST,
            "127.0.0.1",
            "The address on which to listen. Set it to `0.0.0.0` if Prometheus or a health check connects"
                    + " from another machine or container.");
    static final ConfigKey<Integer> HTTP_PORT = key(
            "http.port",
            ValueType.NUMBER.between(0, 65_535),
            9464,
            "The port on which to listen. Each process on a machine needs its own port; 0 picks a free port.");

    static final ConfigKey<Boolean> CONSOLE_ENABLED = key(
            "console.enabled",
            ValueType.BOOLEAN,
            false,
            "Whether `tailrace run` serves the console too, which requires `console.users`. `tailrace console` serves"
                    + " it in any case.");
    static final ConfigKey<String> CONSOLE_HOST = key(
            "console.host",
            AddressParser.LISTEN_HOST,
            "127.0.0.1",
            "The address on which to listen. An address that is not a loopback address requires `console.users`.");
    static final ConfigKey<Integer> CONSOLE_PORT = key(
            "console.port",
            ValueType.NUMBER.between(0, 65_535),
            9480,
            "The port on which to listen; 0 picks a free port.");
    static final ConfigKey<Boolean> CONSOLE_READ_ONLY = key(
            "console.read-only",
            ValueType.BOOLEAN,
            true,
            "Whether the console refuses all actions. Turn it off to let its users replay dead letters,"
                    + " change commands and pause names.");
    static final ConfigKey<Boolean> CONSOLE_SHOW_PAYLOADS = key(
            "console.show-payloads",
            ValueType.BOOLEAN,
            false,
            "Whether the console shows payloads and application headers. The console hides only the secrets that this"
                    + " file lists under `redact`.");
    static final ConfigKey<String> CONSOLE_USERS = secret(
            "console.users.*",
            ValueType.TEXT,
            "The password of the user with this name. The login is HTTP Basic, so put a proxy with TLS in"
                    + " front. Passwords are never printed.");

    public static final List<ConfigKey<?>> ALL = List.copyOf(DECLARED);

    private ConfigKeys() {}

    /** The three keys of a retry policy. */
    record RetryKeys(
            ConfigKey<Duration> base,
            ConfigKey<Duration> cap,
            ConfigKey<Integer> maxAttempts,
            RetryPolicy defaultValue) {}

    private static RetryKeys retry(String section, RetryPolicy policy, String attempts, @Nullable String rule) {
        ConfigKey<Duration> base = ConfigKey.of(
                section + ".base",
                ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofDays(1)),
                policy.base(),
                "The delay before the first retry. Retries use exponential backoff: the delay doubles"
                        + " with each further retry. Each delay has a random jitter of up to 20%, so that rows that"
                        + " failed together are not retried together.");
        ConfigKey<Duration> cap = ConfigKey.of(
                section + ".cap",
                ValueType.DURATION.between(Duration.ofMillis(1), Duration.ofDays(7)),
                policy.cap(),
                "The maximum backoff delay between two tries, which must be at least `base`. The cap"
                        + " limits how long an ordering key stays blocked after the fault is fixed.");
        ConfigKey<Integer> max = ConfigKey.of(
                section + ".max-attempts",
                ValueType.NUMBER.between(1, RetryPolicy.MOST_ATTEMPTS),
                policy.maxAttempts(),
                attempts);
        return new RetryKeys(add(withRule(rule, base)), add(withRule(rule, cap)), add(withRule(rule, max)), policy);
    }

    private static <T extends Comparable<? super T>> ConfigKey<T> withRule(@Nullable String rule, ConfigKey<T> key) {
        return rule == null ? key : rule.equals(DECLARED_BY_HANDLER) ? key.unless(rule) : key.inheriting(rule);
    }

    private static ConfigKey<String> required(String path, ValueType<String> type, String description) {
        return add(new ConfigKey<>(path, type, null, null, false, description));
    }

    private static <T extends Comparable<? super T>> ConfigKey<T> optional(
            String path, ValueType<T> type, String rule, String description) {
        return add(new ConfigKey<>(path, type, null, rule, false, description));
    }

    private static ConfigKey<String> secret(String path, ValueType<String> type, String description) {
        return add(ConfigKey.of(path, type, "", description).secret());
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
