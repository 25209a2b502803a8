package io.tailrace.kafka.offsets;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Copies the router's consumer offsets to a compacted topic, in the transaction that commits them. The router has no
 * other protection against duplicates, so expired offsets must be restored exactly. Thread-safe.
 */
public final class OffsetJournal {

    /** Holds the last commit of each busy input. Each further part of the journal that is searched is longer. */
    private static final long FIRST_SEARCH_OFFSETS = 1_000;

    /** A record's key and value: topic, partition and offset. */
    private static final Pattern ENTRY = Pattern.compile("([^ =]+) (\\d{1,9})=(\\d{1,18})");

    private final TailraceConfig config;
    private final TopicPartition journalPartition;

    public OffsetJournal(TailraceConfig config) {
        this.config = config;
        this.journalPartition = new TopicPartition(spec(config).name(), 0);
    }

    /** The journal's topic. */
    public static TopicSpec spec(TailraceConfig config) {
        return new TopicCatalog(config.topicNames(), config.topics())
                .compactedSpec(
                        config.namespace().routerApplicationId() + "-offsets",
                        TopicSpec.Cleanup.COMPACT,
                        1,
                        config.topics().maxMessageBytes());
    }

    TopicPartition partition() {
        return journalPartition;
    }

    /**
     * Creates the topic if it is missing, as Kafka Streams does with changelogs. Call this periodically, because the topic
     * can be deleted.
     *
     * @throws StartRefused if the topic cannot be created
     * @throws TopicAuthorizationException if this user may not read and write the topic
     */
    public void ensure(Admin admin) {
        if (AdminCalls.describeExisting(admin, List.of(journalPartition.topic()))
                .isEmpty()) {
            new TopicProvisioner(admin, config.kafka().bootstrapServers(), true).ensure(List.of(spec(config)));
        }
        requireAccess(admin);
    }

    /**
     * A router of release 0.7 that may not write the journal commits without it. So such a user cannot tell whether the
     * journal is complete, and must not save or restore with it.
     */
    private void requireAccess(Admin admin) {
        Set<String> topics = Set.of(journalPartition.topic());
        var described = admin.describeTopics(topics, new DescribeTopicsOptions().includeAuthorizedOperations(true));
        for (TopicDescription topic :
                AdminCalls.await(described.allTopicNames()).values()) {
            Set<AclOperation> allowed = topic.authorizedOperations();
            // A broker that reports rights lists at least Describe.
            if (allowed != null
                    && !allowed.isEmpty()
                    && !allowed.containsAll(Set.of(AclOperation.READ, AclOperation.WRITE))) {
                throw new TopicAuthorizationException(
                        "the router needs Read and Write on topic %s, which backs up its offsets"
                                .formatted(topic.name()),
                        topics);
            }
        }
    }

    /** Adds offsets to the producer's open transaction. A failure fails the commit. */
    public void write(Producer<byte[], byte[]> producer, Map<TopicPartition, OffsetAndMetadata> offsets) {
        offsets.forEach((input, offset) -> {
            byte[] key = Bytes.utf8(input.topic() + " " + input.partition()).array();
            byte[] value = Bytes.utf8(Long.toString(offset.offset())).array();
            var _ = producer.send(new ProducerRecord<>(journalPartition.topic(), 0, key, value), (_, _) -> {});
        });
    }

    /** Returns the end offsets of the commands topic and the audit feed, which grow even without a journal. */
    Map<TopicPartition, OffsetAndMetadata> outputEnds(Admin admin) {
        List<String> topics =
                List.of(config.topicNames().commands(), config.topicNames().auditFeed());
        List<TopicPartition> partitions = AdminCalls.listPartitions(
                admin, AdminCalls.describeExisting(admin, topics).keySet());
        Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
        AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest())
                .forEach((partition, end) -> ends.put(partition, new OffsetAndMetadata(end)));
        return ends;
    }

    /** Returns the journal's last stable offset; empty if the topic is missing. */
    Optional<OffsetAndMetadata> lastStableOffset(Admin admin) {
        if (AdminCalls.describeExisting(admin, List.of(journalPartition.topic()))
                .isEmpty()) {
            return Optional.empty();
        }
        requireAccess(admin);
        var stable = admin.listOffsets(
                Map.of(journalPartition, OffsetSpec.latest()), new ListOffsetsOptions(IsolationLevel.READ_COMMITTED));
        return Optional.of(new OffsetAndMetadata(
                AdminCalls.await(stable.partitionResult(journalPartition)).offset()));
    }

    /** Advances a checkpoint's offsets by all later commits. Returns false if the journal may lack some. */
    boolean replay(Admin admin, Map<TopicPartition, OffsetAndMetadata> offsets) {
        OffsetAndMetadata from = offsets.remove(journalPartition);
        boolean outputGrew = false;
        for (var output : outputEnds(admin).entrySet()) {
            OffsetAndMetadata saved = offsets.remove(output.getKey());
            outputGrew |= output.getValue().offset() > (saved == null ? 0 : saved.offset());
        }
        try (TopicScanner scan = new TopicScanner(config.kafka(), Map.of())) {
            if (from == null
                    || scan.beginningOffsets(List.of(journalPartition)).getOrDefault(journalPartition, 0L)
                            > from.offset()) {
                return false;
            }
            Map<TopicPartition, Long> end =
                    AdminCalls.listOffsets(admin, List.of(journalPartition), OffsetSpec.latest());
            requireAccess(admin);
            if (outputGrew && end.containsValue(from.offset())) {
                return false; // A router may have run without the journal.
            }
            Map<TopicPartition, Long> journaled = new HashMap<>();
            scan.read(
                    Map.of(journalPartition, from.offset()),
                    end,
                    OperationsTopic.READ_TIMEOUT,
                    record -> putEntry(record, journaled));
            // A checkpoint that was updated at a start can be ahead of the journal.
            journaled.forEach((input, offset) -> offsets.computeIfPresent(
                    input, (_, saved) -> offset > saved.offset() ? new OffsetAndMetadata(offset) : saved));
            return true;
        }
    }

    /**
     * Returns the last committed offset of each input that has an entry at or after a position. Searches backwards,
     * because a busy journal is long.
     *
     * @param before the search waits for the transactions that are open before this offset
     */
    Map<TopicPartition, Long> lastEntries(Set<TopicPartition> inputs, long position, long before) {
        Map<TopicPartition, Long> last = new HashMap<>();
        long end = before;
        if (inputs.isEmpty() || end <= position) {
            return last;
        }
        try (TopicScanner scan = TopicScanner.forLookups(config.kafka())) {
            for (long length = FIRST_SEARCH_OFFSETS; end > position && last.size() < inputs.size(); length *= 4) {
                long from = Math.max(position, end - length);
                Map<TopicPartition, Long> found = new HashMap<>();
                // Later entries, which a read may add, are committed too.
                scan.read(
                        Map.of(journalPartition, from),
                        Map.of(journalPartition, end),
                        OperationsTopic.READ_TIMEOUT,
                        record -> putEntry(record, found));
                found.keySet().retainAll(inputs);
                found.forEach(last::putIfAbsent);
                end = from;
            }
        }
        return last;
    }

    /** Skips what no router has written, such as a tombstone, because that record would otherwise prevent each start. */
    private static void putEntry(ConsumerRecord<byte[], byte[]> record, Map<TopicPartition, Long> offsets) {
        if (record.key() == null || record.value() == null) {
            return;
        }
        Matcher entry = ENTRY.matcher(
                Bytes.of(record.key()).utf8() + "=" + Bytes.of(record.value()).utf8());
        if (entry.matches()) {
            offsets.put(
                    new TopicPartition(entry.group(1), Integer.parseInt(entry.group(2))),
                    Long.parseLong(entry.group(3)));
        }
    }
}
