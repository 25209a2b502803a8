package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads and writes the list of destinations that routers have used. Kafka's own listing omits the topics that a user
 * may not describe, and those that were deleted. Stateless.
 *
 * <p>The operations topic stores {@code <topic id> <partitions> <partitions in use>} under {@code destination/<topic>}.
 * A router writes that before it sends the first event, unless the operations topic is down; it then writes it later.
 * The list includes the topics of moved tables, but not the audit feed. It lacks topics that only routers up to release
 * 0.2.0 have used.
 */
public record RecordedDestinations(TailraceConfig config) {

    /** The key prefix in the operations topic. */
    public static final String PREFIX = OperationsKey.DESTINATION.prefix();

    /**
     * A destination as a router last saw it.
     *
     * @param topicId Kafka's id, which changes when the topic is recreated
     * @param partitionsInUse the count by which routers map keys to partitions; the records of moved tables use all
     */
    public record Destination(String topicId, int partitions, int partitionsInUse) {}

    /**
     * Returns the destinations by topic, sorted. Some may have been deleted since.
     *
     * @throws org.apache.kafka.common.KafkaException if the operations topic cannot be read
     */
    public Map<String, Destination> read() {
        return parse(new OperationsTopic(config).read(PREFIX));
    }

    /** Like {@link #read}, but may lack what other processes have written within the given time. */
    public Map<String, Destination> readRecent(Duration maxAge) {
        return parse(new OperationsTopic(config).readRecent(PREFIX, maxAge));
    }

    private static Map<String, Destination> parse(Map<String, String> entries) {
        Map<String, Destination> destinations = new TreeMap<>();
        entries.forEach((topic, text) -> {
            String[] fields = text.split(" ", -1);
            destinations.put(
                    topic, new Destination(fields[0], Integer.parseInt(fields[1]), Integer.parseInt(fields[2])));
        });
        return destinations;
    }

    /** Adds or replaces destinations. */
    public void write(Map<String, Destination> destinations) {
        Map<String, String> texts = new TreeMap<>();
        destinations.forEach((topic, each) ->
                texts.put(topic, each.topicId() + " " + each.partitions() + " " + each.partitionsInUse()));
        new OperationsTopic(config).write(PREFIX, texts);
    }
}
