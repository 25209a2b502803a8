package io.tailrace.kafka.client;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Defines for each entry of {@code kafka.properties} whether it is passed to the Kafka clients, ignored or refused.
 *
 * <p>Properties that Tailrace overrides are ignored rather than refused, so existing configuration files still work.
 * Custom partitioners are refused, because ignoring one would move keys. A test fails when Kafka adds an unclassified
 * property.
 */
public final class KafkaPropertyRules {

    /** Kafka Streams passes a property with such a prefix to only one of its clients. */
    private static final Pattern CLIENT_PREFIX =
            Pattern.compile("^(producer|admin|(main\\.|restore\\.|global\\.)?consumer)\\.");

    /** Properties with these prefixes are passed unless they have a rule of their own. */
    private static final Pattern PASSED_PREFIXES = Pattern.compile("(topic|client\\.tag|config\\.providers)\\..+");

    /** All TLS and SASL settings are passed, because no delivery guarantee depends on them. */
    private static final Set<String> SECURITY =
            new ConfigDef().withClientSslSupport().withClientSaslSupport().names();

    private static final String MATCH_NOTHING = "(?!)";

    private static final String PASSED = """
            acceptable.recovery.lag allow.os.group.write.access application.server auto.commit.interval.ms
            bootstrap.resolve.timeout.ms buffer.memory.allocation.strategy
            buffered.records.per.partition built.in.metrics.version check.crcs client.dns.lookup client.id
            client.rack compression.gzip.level compression.lz4.level compression.type compression.zstd.level
            config.providers connections.max.idle.ms enable.metrics.push exclude.internal.topics fetch.min.bytes
            heartbeat.interval.ms interceptor.classes internal.throw.on.fetch.stable.offset.unsupported
            log.summary.interval.ms max.poll.interval.ms max.warmup.replicas metadata.cluster.check.enable
            metadata.max.idle.ms
            metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy metric.reporters metrics.num.samples
            metrics.recording.level metrics.sample.window.ms num.standby.replicas
            partitioner.adaptive.partitioning.enable partitioner.availability.timeout.ms partitioner.rack.aware
            probing.rebalance.interval.ms processing.exception.handler.global.enabled processor.wrapper.class
            rack.aware.assignment.non_overlap_cost rack.aware.assignment.strategy rack.aware.assignment.tags
            rack.aware.assignment.traffic_cost receive.buffer.bytes reconnect.backoff.max.ms reconnect.backoff.ms
            repartition.purge.interval.ms retry.backoff.max.ms retry.backoff.ms security.protocol security.providers
            send.buffer.bytes session.timeout.ms socket.connection.setup.timeout.max.ms
            socket.connection.setup.timeout.ms state.cleanup.delay.ms task.assignor.class task.timeout.ms
            topology.description.push.enabled topology.optimization upgrade.from window.size.ms windowed.inner.class.serde
            windowstore.changelog.additional.retention.ms
            """;

    private static final String PARTLY_PASSED = """
            batch.size buffer.memory default.api.timeout.ms delivery.timeout.ms fetch.max.bytes fetch.max.wait.ms
            linger.ms max.block.ms max.partition.fetch.bytes max.poll.records max.request.size
            metadata.max.age.ms partition.assignment.strategy request.timeout.ms transaction.timeout.ms
            """;

    private static final String IGNORED = """
            cache.max.bytes.buffering default.client.supplier default.deserialization.exception.handler
            default.dsl.store default.interactive.query.isolation.level
            default.key.serde default.list.key.serde.inner default.list.key.serde.type
            default.list.value.serde.inner default.list.value.serde.type default.timestamp.extractor
            default.value.serde deserialization.exception.handler dsl.store.format dsl.store.suppliers.class
            ensure.explicit.internal.resource.naming group.id key.deserializer key.serializer max.task.idle.ms
            poll.ms rocksdb.config.setter state.cleanup.dir.max.age.ms statestore.cache.max.bytes
            statestore.uncommitted.max.bytes topic.cleanup.policy topic.compression.type topic.delete.retention.ms
            topic.unclean.leader.election.enable value.deserializer value.serializer
            """;

    private static final Rule PASS = new Rule(Effect.PASSED, MATCH_NOTHING, "");
    private static final Map<String, Rule> RULES = new HashMap<>();

    static {
        add(PASSED, PASS);
        add(
                PARTLY_PASSED,
                new Rule(
                        Effect.PASSED,
                        MATCH_NOTHING,
                        "applies only to the clients for which Tailrace does not set it"));
        add(IGNORED, new Rule(Effect.IGNORED, MATCH_NOTHING, "is ignored: Tailrace sets it"));
        // Executors announce their handlers in their client id, and a broker keeps that of a replaced static member.
        add(
                "group.instance.id",
                new Rule(
                        Effect.IGNORED,
                        MATCH_NOTHING,
                        "is ignored: only routers are static members, and their id is router.instance-id"));
        addFixed("acks", "all");
        addFixed("enable.idempotence", "true");
        addFixed("isolation.level", "read_committed");
        addFixed("enable.auto.commit allow.auto.create.topics enable.transactional.statestores", "false");
        addFixed("auto.offset.reset", "none");
        addFixed("processing.guarantee", "exactly_once_v2");
        addFixed("group.protocol", "classic");
        addSetBy("bootstrap.servers", "kafka.bootstrap-servers");
        addSetBy("application.id", "namespace");
        addSetBy("commit.interval.ms", "router.commit-interval");
        addSetBy("num.stream.threads", "router.threads");
        addSetBy("state.dir", "router.state-directory");
        addSetBy("replication.factor", "topics.replication");
        addSetBy("topic.min.insync.replicas", "topics.min-insync-replicas");
        addSetBy("topic.max.message.bytes", "topics.max-message-bytes");
        addRefused("partitioner.class", MATCH_NOTHING, "the order of a key needs Kafka's built-in partitioning by key");
        addRefused("partitioner.ignore.keys", "false", "it spreads one key over partitions, which breaks its order");
        addRefused("retries", "(?!0+$).*", "an idempotent producer needs retries");
        addRefused("max.in.flight.requests.per.connection", "[1-5]", "an idempotent producer allows 1 to 5");
        addRefused(
                "transactional.id",
                MATCH_NOTHING,
                "producers with the same id fence each other; Tailrace derives the ids from namespace");
        addRefused(
                "transaction.two.phase.commit.enable", "false", "the transaction of a crashed process must time out");
        addRefused("bootstrap.controllers", "", "Tailrace connects to the brokers in kafka.bootstrap-servers");
        addRefused(
                "group.remote.assignor share.acknowledgement.mode share.acquire.mode",
                MATCH_NOTHING,
                "Tailrace uses classic consumer groups");
        addRefused(
                "production.exception.handler default.production.exception.handler processing.exception.handler",
                "org\\.apache\\.kafka\\.streams\\.errors\\.(DefaultProduction|LogAndFailProcessing)ExceptionHandler",
                "a handler that continues after an error loses rows");
        addRefused(
                "errors.dead.letter.queue.topic.name",
                MATCH_NOTHING,
                "the router writes its own dead letters, with secrets redacted");
    }

    enum Effect {
        PASSED,
        IGNORED,
        REFUSED
    }

    /**
     * The treatment of one Kafka property.
     *
     * @param acceptedValues a regular expression for the values that cause no warning or refusal
     * @param message the text after the property name; empty if the property is never reported
     */
    record Rule(Effect effect, String acceptedValues, String message) {

        boolean shouldReport(String value) {
            return !message.isEmpty() && !value.strip().matches("(?i)" + acceptedValues);
        }

        boolean passes(String value) {
            return effect == Effect.PASSED || (effect == Effect.REFUSED && !shouldReport(value));
        }
    }

    private KafkaPropertyRules() {}

    /** Whether a property is known, with or without a Kafka Streams client prefix. */
    public static boolean isKnown(String name) {
        return RULES.containsKey(stripClientPrefix(name))
                || SECURITY.contains(stripClientPrefix(name))
                || PASSED_PREFIXES.matcher(stripClientPrefix(name)).matches();
    }

    /** Returns the rule for a property. Unknown properties are passed, because plug-ins may read them. */
    static Rule ruleFor(String name) {
        return isKnown(name)
                ? RULES.getOrDefault(stripClientPrefix(name), PASS)
                : new Rule(
                        Effect.PASSED,
                        MATCH_NOTHING,
                        "is not a property of Kafka's Java clients; only a plug-in can use it");
    }

    static String stripClientPrefix(String name) {
        return CLIENT_PREFIX.matcher(name).replaceFirst("");
    }

    private static void addFixed(String names, String value) {
        add(names, new Rule(Effect.IGNORED, value, "is ignored: Tailrace uses " + value));
    }

    private static void addSetBy(String name, String key) {
        add(name, new Rule(Effect.IGNORED, MATCH_NOTHING, "is ignored: set " + key + " instead"));
    }

    private static void addRefused(String names, String acceptedValues, String reason) {
        add(names, new Rule(Effect.REFUSED, acceptedValues, "cannot be used: " + reason + ". Remove it"));
    }

    private static void add(String names, Rule rule) {
        for (String name : names.strip().split("\\s+", -1)) {
            RULES.put(name, rule);
        }
    }
}
