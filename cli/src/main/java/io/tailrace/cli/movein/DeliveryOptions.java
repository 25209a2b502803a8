package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.kafka.topic.TopicDefaults;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Compares the options that decide whether and where a record arrives with Tailrace's configuration. They belong to the
 * producer and to Kafka Connect, so they cannot be stored with one table.
 *
 * @param maxRecordBytes the largest record that the connector's producer sends
 * @param problems why rows that the connector delivers would not arrive
 * @param notes other differences
 */
record DeliveryOptions(long maxRecordBytes, List<String> problems, List<String> notes) {

    static final int DEFAULT_REQUEST_BYTES = 1 << 20;

    private static final int HIGHEST_LIMIT_MIB = 64;

    /** More than the headers that Tailrace adds to a record on its way to the router. */
    private static final int HEADER_BYTES = 4 << 10;

    private static final String OVERRIDE = "producer.override.";

    /** The values with which the producer's options leave records and partitions as they are. */
    private static final Map<String, String> NEUTRAL_VALUES = Map.of(
            "partitioner.class", "org\\.apache\\.kafka\\..*\\.DefaultPartitioner",
            "partitioner.ignore.keys", "(?i)false",
            "interceptor.classes",
                    "io\\.confluent\\.monitoring\\.clients\\.interceptor\\.MonitoringProducerInterceptor",
            "key.serializer", "org\\.apache\\.kafka\\..*\\.ByteArraySerializer",
            "value.serializer", "org\\.apache\\.kafka\\..*\\.ByteArraySerializer");

    /** Refuses what no configuration of Tailrace can reproduce. */
    static void checkProducer(ConnectorOptions options) {
        NEUTRAL_VALUES.keySet().stream().sorted().forEach(name -> {
            String value = producer(options, name);
            if (!value.isEmpty() && !value.matches(NEUTRAL_VALUES.getOrDefault(name, ""))) {
                options.refuse(key(options, name), "can change records or their partitions");
            }
        });
    }

    static DeliveryOptions compare(ConnectorOptions options, TailraceConfig config) {
        DeliveryOptions result = new DeliveryOptions(requestBytes(options), new ArrayList<>(), new ArrayList<>());
        result.compareSize(options, config);
        result.compareCluster(options, config);
        result.compareTopicCreation(options, config);
        Stream.of(
                        "errors.tolerance",
                        "event.processing.failure.handling.mode",
                        "event.converting.failure.handling.mode")
                .filter(key -> options.raw(key).matches("(?i)all|warn|skip|ignore"))
                .forEach(key -> result.notes.add(key
                        + " let the connector pass over a bad row. Tailrace makes it a dead letter, and goes on too"));
        if (options.raw("snapshot.mode").matches("(?i)always|when_needed")) {
            result.notes.add(
                    "snapshot.mode lets a restarted connector publish the whole table again: delete it right after the move");
        }
        if (!options.worker().containsKey("bootstrap.servers")
                && producer(options, "bootstrap.servers").isEmpty()) {
            result.notes.add(
                    "without --worker, a worker's producer.* options and header.converter are taken to be the defaults");
        }
        return result;
    }

    private void compareSize(ConnectorOptions options, TailraceConfig config) {
        String key = key(options, "max.request.size");
        int limit = config.topics().maxMessageBytes();
        if (maxRecordBytes > limit) {
            long neededMib = Math.min(HIGHEST_LIMIT_MIB, (maxRecordBytes >> 20) + 1);
            problems.add(
                    "%s lets the connector deliver records of %d bytes, but topics.max-message-bytes is %d, so larger rows would become dead letters. Set it to %dMiB%s and restart engines and routers. If no row is that large, add --set %smax.request.size=%d"
                            .formatted(
                                    key,
                                    maxRecordBytes,
                                    limit,
                                    neededMib,
                                    neededMib == HIGHEST_LIMIT_MIB ? ", its maximum," : "",
                                    OVERRIDE,
                                    neededMib == HIGHEST_LIMIT_MIB ? neededMib << 20 : limit));
        } else if (maxRecordBytes + HEADER_BYTES > limit) {
            notes.add("topics.max-message-bytes leaves no room above " + key
                    + " for Tailrace's own headers, so a record just below that size becomes a dead letter");
        }
        String compression = producer(options, "compression.type");
        if (!compression.matches("|none")
                && config.kafka()
                        .properties()
                        .getOrDefault("compression.type", "none")
                        .equals("none")) {
            // A topic limits the compressed size, and by default accepts what a default producer can send.
            (maxRecordBytes > DEFAULT_REQUEST_BYTES ? problems : notes)
                    .add(key(options, "compression.type")
                            + " compresses records and Tailrace does not, so they may exceed their topic's max.message.bytes: set compression.type in kafka.properties to "
                            + compression);
        }
    }

    private void compareCluster(ConnectorOptions options, TailraceConfig config) {
        String own = config.kafka().bootstrapServers();
        String override = producer(options, "bootstrap.servers");
        String servers = override.isEmpty() ? options.worker().getOrDefault("bootstrap.servers", "") : override;
        if (!servers.isEmpty() && Collections.disjoint(ConnectorOptions.split(servers), ConnectorOptions.split(own))) {
            // A worker often knows the same cluster by other names. An override is there to name another cluster.
            if (override.isEmpty()) {
                notes.add("the worker writes to %s and Tailrace to %s, which must be the same cluster"
                        .formatted(servers, own));
            } else {
                problems.add(
                        "%1$s sends the records to %2$s, but Tailrace writes to %3$s: change kafka.bootstrap-servers. If that is the same cluster, add --set %1$s="
                                .formatted(key(options, "bootstrap.servers"), servers, own));
            }
        }
        if (options.keys().stream().anyMatch(key -> key.matches("producer\\.override\\.(sasl|ssl|security)\\..*"))) {
            notes.add("the connector has its own Kafka login in producer.override.*. Tailrace uses the router's, which"
                    + " needs Write and DescribeConfigs on the same topics");
        }
    }

    private void compareTopicCreation(ConnectorOptions options, TailraceConfig config) {
        TopicsConfig topics = config.topics();
        List<String> rules = options.keys().stream()
                .filter(key -> key.startsWith("topic.creation.") && !key.equals("topic.creation.enable"))
                .toList();
        boolean creates = !rules.isEmpty() && !"false".equals(options.worker().get("topic.creation.enable"));
        if (!topics.autoCreate() && creates) {
            problems.add(
                    "topic.creation.* lets the connector create the topic of a new route, but topics.auto-create is off, so such rows would wait: turn it on. If you create the topics yourself, add --set 'topic.creation.*='");
        } else if (!topics.autoCreate()) {
            notes.add("topics.auto-create is off, so the rows of a new route wait until you create its topic");
        } else {
            notes.add("a new topic gets %d partitions, %d replicas and %d days of retention, in place of %s"
                    .formatted(
                            TopicDefaults.destinationPartitions(config),
                            topics.replication(),
                            topics.rawRetention().toDays(),
                            creates ? String.join(", ", rules) : "the brokers' defaults"));
        }
    }

    private static long requestBytes(ConnectorOptions options) {
        String key = key(options, "max.request.size");
        String value = options.resolved(key, producer(options, "max.request.size"));
        if (!value.matches("\\d{0,10}")) {
            throw new StartRefused(key + " is not a number of bytes: correct it");
        }
        return value.isEmpty() ? DEFAULT_REQUEST_BYTES : Long.parseLong(value);
    }

    private static String producer(ConnectorOptions options, String name) {
        return options.keys().contains(OVERRIDE + name)
                ? options.raw(OVERRIDE + name)
                : options.worker().getOrDefault("producer." + name, "");
    }

    /** The key under which the connector or its worker sets an option of the producer. */
    private static String key(ConnectorOptions options, String name) {
        return (options.keys().contains(OVERRIDE + name) ? OVERRIDE : "producer.") + name;
    }
}
