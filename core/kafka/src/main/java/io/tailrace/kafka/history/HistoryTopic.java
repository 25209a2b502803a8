package io.tailrace.kafka.history;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.kafka.topic.TopicSpec;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The topic of the history. Unlike Tailrace's other topics, no part needs it to start, and its settings are the
 * operator's to change. Stateless.
 */
public record HistoryTopic(TailraceConfig config) {

    /** A week, and a day so that the week is always whole. */
    public static final Duration RETENTION = Duration.ofDays(8);

    private static final int PARTITIONS = Resolution.values().length;

    public String name() {
        return config.topicNames().history();
    }

    public TopicSpec spec() {
        TopicsConfig topics = config.topics();
        return new TopicSpec(
                name(),
                PARTITIONS,
                topics.replication(),
                topics.minInsyncReplicas(),
                TopicSpec.Cleanup.DELETE,
                RETENTION.toMillis(),
                topics.maxMessageBytes());
    }

    /** Returns the record of a report. Its timestamp is that of the sending, which every broker accepts. */
    public ProducerRecord<byte[], byte[]> record(Resolution resolution, Report report) {
        return new ProducerRecord<>(name(), resolution.partition(), null, ReportCodec.encode(report));
    }

    /** Says why the topic is unusable with this many partitions, and how to mend that. A missing topic has none. */
    public Optional<String> problem(int partitions) {
        String servers = config.kafka().bootstrapServers();
        if (partitions >= PARTITIONS) {
            return Optional.empty();
        }
        if (partitions > 0) {
            return Optional.of(
                    "topic %1$s has too few partitions, as when the broker has created it by itself. Check its retention and replication, and add one: kafka-topics.sh --bootstrap-server %2$s --alter --topic %1$s --partitions %3$s"
                            .formatted(name(), servers, PARTITIONS));
        }
        return Optional.of(
                config.topics().autoCreate()
                        ? "topic %s is missing. The first part that is ready creates it, or says in its log why it cannot."
                                .formatted(name())
                        : "topic %s is missing and topics.auto-create is off. Create it with: %s"
                                .formatted(name(), spec().createCommand(servers)));
    }
}
