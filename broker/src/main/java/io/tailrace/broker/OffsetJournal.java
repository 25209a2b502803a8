package io.tailrace.broker;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the router's consumer offsets to a compacted topic, in the transaction that commits them. The router has no
 * other protection against duplicates, so expired offsets must be restored exactly. Thread-safe.
 */
public final class OffsetJournal {

    private static final Logger LOG = LoggerFactory.getLogger(OffsetJournal.class);

    private final TailraceConfig config;
    private final TopicPartition journalPartition;
    private volatile boolean exists;

    public OffsetJournal(TailraceConfig config) {
        this.config = config;
        this.journalPartition = new TopicPartition(config.namespace().routerApplicationId() + "-offsets", 0);
    }

    TopicPartition partition() {
        return journalPartition;
    }

    /** Creates the topic if it is missing, as Kafka Streams does with changelogs. If that is refused, the router runs without it. */
    public void create(Admin admin) {
        TopicSpec spec = new TopicCatalog(config.topicNames(), config.topics())
                .compactedSpec(
                        journalPartition.topic(),
                        TopicSpec.Cleanup.COMPACT,
                        1,
                        config.topics().maxMessageBytes());
        try {
            if (AdminCalls.describeExisting(admin, List.of(journalPartition.topic()))
                    .isEmpty()) {
                new TopicProvisioner(admin, config.kafka().bootstrapServers(), true).ensure(List.of(spec));
            }
            exists = true;
        } catch (StartRefused | TopicAuthorizationException e) {
            exists = false;
            LOG.warn(
                    "Expired offsets of the router cannot be restored without topic {}: {}{}",
                    journalPartition.topic(),
                    e.getMessage(),
                    KafkaErrors.advice(e));
        }
    }

    /** Adds offsets to the producer's open transaction. A failure fails the commit. */
    public void write(Producer<byte[], byte[]> producer, Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (exists) {
            offsets.forEach((input, offset) -> {
                byte[] key = Bytes.utf8(input.topic() + " " + input.partition()).array();
                byte[] value = Bytes.utf8(Long.toString(offset.offset())).array();
                producer.send(new ProducerRecord<>(journalPartition.topic(), 0, key, value), (metadata, failure) -> {});
            });
        }
    }

    /** Creates the topic again if it was deleted while in use, because no transaction can commit without it. */
    public void recreateIfDeleted(Admin admin) {
        if (exists) {
            create(admin);
        }
    }

    /** Returns the journal's last stable offset; empty if the topic is missing. */
    Optional<OffsetAndMetadata> lastStableOffset(Admin admin) {
        if (AdminCalls.describeExisting(admin, List.of(journalPartition.topic()))
                .isEmpty()) {
            return Optional.empty();
        }
        var stable = admin.listOffsets(
                Map.of(journalPartition, OffsetSpec.latest()), new ListOffsetsOptions(IsolationLevel.READ_COMMITTED));
        return Optional.of(new OffsetAndMetadata(
                AdminCalls.await(stable.partitionResult(journalPartition)).offset()));
    }

    /** Advances a checkpoint's offsets by all later commits. Returns false if the journal no longer has them. */
    boolean replay(Admin admin, Map<TopicPartition, OffsetAndMetadata> offsets) {
        OffsetAndMetadata from = offsets.remove(journalPartition);
        try (TopicScanner scan = new TopicScanner(config.kafka(), Map.of())) {
            if (from == null
                    || scan.beginningOffsets(List.of(journalPartition)).getOrDefault(journalPartition, 0L)
                            > from.offset()) {
                return false;
            }
            Map<TopicPartition, Long> end =
                    AdminCalls.listOffsets(admin, List.of(journalPartition), OffsetSpec.latest());
            scan.read(Map.of(journalPartition, from.offset()), end, OperationsTopic.READ_TIMEOUT, record -> {
                String[] input = Bytes.of(record.key()).utf8().split(" ", -1);
                offsets.replace(
                        new TopicPartition(input[0], Integer.parseInt(input[1])),
                        new OffsetAndMetadata(
                                Long.parseLong(Bytes.of(record.value()).utf8())));
            });
            return true;
        }
    }
}
