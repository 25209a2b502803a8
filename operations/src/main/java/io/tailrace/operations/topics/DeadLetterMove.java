package io.tailrace.operations.topics;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.MetadataLag;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicDeletionDisabledException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;

/**
 * Spreads the dead letters over more partitions: it saves their topics' logs in a temporary topic, creates the topics
 * again, and copies the logs back. Not thread-safe.
 *
 * <p>Tombstones cannot move a dead letter, because {@link DeadLetterFold} ignores partitions. The tombstone in the old
 * partition would remove the letter in the new one.
 *
 * <pre>
 * killed while            the next run
 * saving a topic          finds the old id, and continues at the cursor
 * replacing a topic       finds no topic or a new and empty one, and creates it again
 * copying the logs back   continues at the cursor
 * </pre>
 */
public final class DeadLetterMove {

    private static final String NOTE = "letters/";

    /** On a saved record: its topic and its timestamp. */
    private static final String SAVED_FROM = "tailrace-saved-from";

    private static final int SAVED_FROM_BYTES = 1024;

    /** Kafka 4 has only the first. */
    private static final List<String> MAX_AGE_SETTINGS =
            List.of("message.timestamp.before.max.ms", "message.timestamp.difference.max.ms");

    /** What a topic was before it was deleted. */
    private record Original(String id, int generation, short replication, Map<String, String> settings) {

        String text() {
            return settings.entrySet().stream()
                    .map(setting -> "\n" + setting.getKey() + "=" + setting.getValue())
                    .collect(Collectors.joining("", id + " " + generation + " " + replication, ""));
        }

        static Original parse(String text) {
            String[] head = text.lines().findFirst().orElseThrow().split(" ", -1);
            Map<String, String> settings = text.lines()
                    .skip(1)
                    .map(line -> line.split("=", 2))
                    .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
            return new Original(head[0], Integer.parseInt(head[1]), Short.parseShort(head[2]), settings);
        }
    }

    private final Admin admin;
    private final Inventory inventory;
    private final TailraceConfig config;
    private final TopicPartition saved;
    private final int partitions;
    private final Clock clock;

    /** @param partitions the new count */
    public DeadLetterMove(Admin admin, Inventory inventory, int partitions, Clock clock) {
        this.admin = admin;
        this.inventory = inventory;
        this.config = inventory.config();
        this.saved = new TopicPartition(config.topicNames().savedDeadLetters(), 0);
        this.partitions = partitions;
        this.clock = clock;
    }

    /** Returns why a topic could not be replaced. Changes nothing. */
    public List<String> obstacles() {
        List<String> obstacles = new ArrayList<>();
        List<String> topics = writtenTopics();
        var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
        AdminCalls.await(admin.describeTopics(topics, options).allTopicNames()).forEach((name, topic) -> {
            if (topic.authorizedOperations() != null
                    && !topic.authorizedOperations().contains(AclOperation.DELETE)) {
                obstacles.add(missingRight("Delete", name));
            }
            if (!mayCreate(name)) {
                obstacles.add(missingRight("Create", name));
            }
        });
        if (!deletesTopics()) {
            obstacles.add("The cluster deletes no topics, but those of dead letters must be created again."
                    + " Set delete.topic.enable=true on its brokers");
        }
        if (describe(saved.topic()).isPresent() && endOf(saved) > 0) {
            obstacles.add(
                    "Topic %s is needed for a while, but holds other records. Delete it".formatted(saved.topic()));
        }
        return obstacles;
    }

    private String missingRight(String operation, String topic) {
        return "Topic %s must be deleted and created again. %s"
                .formatted(
                        topic,
                        KafkaErrors.grantAdvice(config.kafka().bootstrapServers(), operation, "--topic " + topic));
    }

    private boolean mayCreate(String topic) {
        try {
            NewTopic again = new NewTopic(topic, Optional.empty(), Optional.empty());
            AdminCalls.await(admin.createTopics(List.of(again), new CreateTopicsOptions().validateOnly(true))
                    .all());
            return true;
        } catch (TopicExistsException rightWasCheckedFirst) {
            return true;
        } catch (TopicAuthorizationException _) {
            return false;
        }
    }

    /** Kafka has no dry run for a deletion, so this asks it to delete a topic that does not exist. */
    private boolean deletesTopics() {
        try {
            delete(Uuid.randomUuid());
            return true;
        } catch (TopicDeletionDisabledException _) {
            return false;
        } catch (TopicAuthorizationException hidesUnknownTopics) {
            return true;
        }
    }

    /** Creates the temporary topic. Call it before the parts are locked out, because a quota may refuse it. */
    public void prepare() {
        long largest = inventory.deadLetterTopics().stream()
                .flatMap(topic -> AdminCalls.topicSetting(admin, topic, TopicConfig.MAX_MESSAGE_BYTES_CONFIG).stream())
                .reduce((long) config.topics().maxCarriedBytes(), Math::max);
        new TopicProvisioner(admin, config.kafka().bootstrapServers(), true).ensure(List.of(temporaryTopic(config, (int)
                Math.min(largest, Integer.MAX_VALUE - SAVED_FROM_BYTES))));
    }

    /** @param letterBytes the size limit of the dead letter topics */
    public static TopicSpec temporaryTopic(TailraceConfig config, int letterBytes) {
        return new TopicSpec(
                config.topicNames().savedDeadLetters(),
                1,
                config.topics().replication(),
                config.topics().minInsyncReplicas(),
                TopicSpec.Cleanup.DELETE,
                TopicSpec.FOREVER,
                letterBytes + SAVED_FROM_BYTES);
    }

    /** Returns the notes that {@link #run} needs. */
    public Map<String, String> plan() {
        Map<String, TopicGeneration> generations = TopicGeneration.stored(new OperationsTopic(config));
        Map<String, String> notes = new HashMap<>();
        AdminCalls.describeExisting(admin, writtenTopics()).forEach((name, topic) -> {
            Original original = new Original(
                    topic.topicId().toString(),
                    Optional.ofNullable(generations.get(name))
                            .map(TopicGeneration::number)
                            .orElse(0),
                    // A reassignment in progress adds replicas.
                    (short) topic.partitions().stream()
                            .mapToInt(partition -> partition.replicas().size())
                            .min()
                            .orElseThrow(),
                    ownSettings(name));
            notes.put(NOTE + name, original.text());
        });
        return notes;
    }

    private Map<String, String> ownSettings(String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return AdminCalls.await(admin.describeConfigs(List.of(resource)).all()).values().stream()
                .flatMap(all -> all.entries().stream())
                .filter(entry -> entry.value() != null
                        && (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                                || entry.name().equals(TopicConfig.CLEANUP_POLICY_CONFIG)))
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    /** A topic that was never written only needs more partitions. */
    private List<String> writtenTopics() {
        List<TopicPartition> all = AdminCalls.listPartitions(admin, inventory.deadLetterTopics());
        return AdminCalls.listOffsets(admin, all, OffsetSpec.latest()).entrySet().stream()
                .filter(end -> end.getValue() > 0)
                .map(end -> end.getKey().topic())
                .distinct()
                .sorted()
                .toList();
    }

    /** Replaces and refills the topics of the plan. It can be repeated until {@link #cleanUp} is called. */
    public void run(RecordMover mover, Consumer<String> progress) {
        Map<String, String> planned = mover.notes(NOTE);
        planned.forEach(
                (topic, note) -> mover.once(NOTE + topic, () -> replace(topic, Original.parse(note), mover, progress)));
        Map<String, Long> oldestAccepted = new HashMap<>();
        planned.keySet().forEach(topic -> oldestAccepted.put(topic, oldestAccepted(topic)));
        mover.copy("restore", new RecordMover.Range(saved, 0, endOf(saved)), record -> restore(record, oldestAccepted));
    }

    private void replace(String topic, Original original, RecordMover mover, Consumer<String> progress) {
        Optional<TopicDescription> found = describe(topic);
        if (found.isPresent() && found.get().topicId().toString().equals(original.id())) {
            // In ascending order, because a router that lacks the subscription may have used added partitions.
            for (TopicPartition each :
                    Inventory.partitions(topic, found.get().partitions().size())) {
                mover.copy("save", new RecordMover.Range(each, 0, endOf(each)), this::save);
            }
        }
        found.map(TopicDescription::topicId).ifPresent(this::delete);
        progress.accept("creating %s again".formatted(topic));
        NewTopic next = new NewTopic(topic, partitions, original.replication()).configs(original.settings());
        String id = AdminCalls.await(admin.createTopics(List.of(next)).topicId(topic))
                .toString();
        MetadataLag.outlast(() -> describe(topic)
                .filter(now -> now.topicId().toString().equals(id))
                .orElseThrow(() -> new UnknownTopicOrPartitionException("a broker has not heard of the new " + topic)));
        new TopicGeneration(original.generation(), id)
                .store(topic, Optional.of(original.id()), new OperationsTopic(config));
    }

    private List<ProducerRecord<byte[], byte[]>> save(ConsumerRecord<byte[], byte[]> record) {
        ProducerRecord<byte[], byte[]> copy =
                new ProducerRecord<>(saved.topic(), 0, record.key(), record.value(), record.headers());
        copy.headers()
                .add(
                        SAVED_FROM,
                        Bytes.utf8(record.topic() + " " + record.timestamp()).array());
        return record.key() == null ? List.of() : List.of(copy);
    }

    private List<ProducerRecord<byte[], byte[]>> restore(
            ConsumerRecord<byte[], byte[]> record, Map<String, Long> oldestAccepted) {
        List<Header> headers = List.of(record.headers().toArray());
        String[] origin = Bytes.of(headers.getLast().value()).utf8().split(" ", -1);
        // The copy of a hidden letter has another key, but must stay in the partition of its row id.
        String rowId = DeadLetterIds.rowId(Bytes.of(record.key()).utf8());
        return List.of(new ProducerRecord<>(
                origin[0],
                KeyPartitions.partitionFor(Bytes.utf8(rowId).array(), partitions),
                Math.max(Long.parseLong(origin[1]), oldestAccepted.getOrDefault(origin[0], 0L)),
                record.key(),
                record.value(),
                headers.subList(0, headers.size() - 1)));
    }

    /** A cluster may limit the age of timestamps. Half of it leaves time for the copy. */
    private long oldestAccepted(String topic) {
        return MAX_AGE_SETTINGS.stream()
                .flatMap(setting -> AdminCalls.topicSetting(admin, topic, setting).stream())
                .map(maxAge -> clock.millis() - maxAge / 2)
                .reduce(0L, Math::max);
    }

    /** Deletes the temporary topic. */
    public void cleanUp() {
        describe(saved.topic()).map(TopicDescription::topicId).ifPresent(this::delete);
    }

    private void delete(Uuid topicId) {
        try {
            AdminCalls.await(admin.deleteTopics(TopicCollection.ofTopicIds(List.of(topicId)))
                    .all());
        } catch (UnknownTopicIdException gone) {
            // The broker that named it had not heard of its deletion yet.
        }
    }

    private Optional<TopicDescription> describe(String topic) {
        return Optional.ofNullable(
                AdminCalls.describeExisting(admin, List.of(topic)).get(topic));
    }

    private long endOf(TopicPartition partition) {
        return Objects.requireNonNull(AdminCalls.listOffsets(admin, List.of(partition), OffsetSpec.latest())
                .get(partition));
    }
}
