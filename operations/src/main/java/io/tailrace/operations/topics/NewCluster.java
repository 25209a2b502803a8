package io.tailrace.operations.topics;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetJournal;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.State;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.kafka.topic.RawCompression;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;

/** The cluster to which a namespace moves. Parts refuse it from {@link #prepare} until {@link #open}. Not thread-safe. */
public final class NewCluster implements AutoCloseable {

    /** What a destination's owner may have chosen. Other settings depend on the cluster. */
    private static final Set<String> DESTINATION_SETTINGS = Set.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.COMPRESSION_TYPE_CONFIG,
            TopicConfig.DELETE_RETENTION_MS_CONFIG,
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
            TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
            TopicConfig.RETENTION_BYTES_CONFIG,
            TopicConfig.RETENTION_MS_CONFIG);

    private final TailraceConfig config;
    private final OldCluster old;
    private final List<TopicSpec> changelogs;
    private final Admin admin;

    /**
     * @param stated the new cluster's configuration
     * @param changelogs gives the router's changelogs for a configuration
     * @throws StartRefused if the configuration states another partition count
     */
    public NewCluster(TailraceConfig stated, OldCluster old, Function<TailraceConfig, List<TopicSpec>> changelogs) {
        int count = old.config().topics().partitions();
        if (!stated.stated().omitsTopics("partitions") && stated.topics().partitions() != count) {
            throw new StartRefused(("topics.partitions is %1$d, but the namespace has %2$d partitions, and a move keeps"
                            + " them. Set it to %2$d. To raise it, run tailrace topics grow before or after the move")
                    .formatted(stated.topics().partitions(), count));
        }
        this.config = stated.with(TopicDefaults.fitted(stated).topics().withPartitions(count));
        this.old = old;
        this.changelogs = changelogs.apply(config);
        this.admin = KafkaClients.admin(config.kafka());
    }

    /** Has the namespace's partition count. */
    public TailraceConfig config() {
        return config;
    }

    Admin admin() {
        return admin;
    }

    List<String> changelogs() {
        return changelogs.stream().map(TopicSpec::name).toList();
    }

    /** Returns the id of the operations topic, which tells this cluster from others; empty if that topic is missing. */
    public Optional<String> id() {
        return operationsId(admin);
    }

    private Optional<String> operationsId(Admin cluster) {
        return AdminCalls.describeExisting(cluster, List.of(config.topicNames().operations())).values().stream()
                .map(topic -> topic.topicId().toString())
                .findAny();
    }

    /** Whether a move has prepared this cluster, and has not opened it yet. The next move blocks it too. */
    public boolean isPrepared() {
        return state().equals(Optional.of(State.MOVING))
                && new OperationsTopic(config).read(OldCluster.TARGET).isEmpty();
    }

    private Optional<State> state() {
        return id().flatMap(_ -> PartitionHistory.read(config).stored()).map(StoredCount::state);
    }

    /** Returns why the namespace cannot move here, with the fix. Changes nothing. */
    public List<String> obstacles() {
        if (id().equals(operationsId(old.admin()))) {
            return List.of("Both files name the same cluster. Give --from the file with the old cluster, and --config"
                    + " the file with the new one");
        }
        return isUnused() ? List.of() : List.of(usedMessage());
    }

    public String usedMessage() {
        return ("The cluster at %1$s already has data of namespace %2$s, from parts, a mirror or an aborted move. If it"
                        + " is really the new cluster, stop whatever writes there, and delete Tailrace's own topics and"
                        + " the consumer groups that begin with '%2$s.'")
                .formatted(config.kafka().bootstrapServers(), config.namespace());
    }

    private boolean isUnused() {
        boolean isPrepared = isPrepared();
        List<String> topics = Stream.concat(ownTopics().stream(), changelogs.stream())
                .map(TopicSpec::name)
                .filter(topic -> !topic.equals(config.topicNames().operations()))
                .filter(topic ->
                        !(isPrepared && topic.equals(config.topicNames().positions())))
                .toList();
        List<TopicPartition> partitions = AdminCalls.listPartitions(
                admin, AdminCalls.describeExisting(admin, topics).keySet());
        return (isPrepared || state().isEmpty())
                && AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest()).values().stream()
                        .allMatch(end -> end == 0)
                && old.inventory().groups().stream()
                        .allMatch(group ->
                                GroupProgress.read(admin, group).partitions().isEmpty());
    }

    /** A dead letter topic keeps its added partitions, because letters may lie there. */
    private List<TopicSpec> ownTopics() {
        Inventory inventory = old.inventory();
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        return RawCompression.fit(catalog.all(inventory.subscriptions()), config.kafka()).stream()
                .map(spec -> inventory.deadLetterTopics().contains(spec.name())
                        ? catalog.compactedSpec(
                                spec.name(),
                                spec.cleanup(),
                                Math.max(
                                        spec.partitions(),
                                        inventory.partitionCounts().getOrDefault(spec.name(), 0)),
                                spec.maxMessageBytes())
                        : spec)
                .toList();
    }

    /**
     * Creates the topics that are missing, and makes parts refuse this cluster.
     *
     * @throws StartRefused if a topic cannot be created, or has wrong settings
     */
    public void prepare() {
        String servers = config.kafka().bootstrapServers();
        new TopicProvisioner(admin, servers, config.topics().autoCreate()).ensure(ownTopics());
        int count = config.topics().partitions();
        PartitionHistory.store(config, new StoredCount(State.MOVING, count, count));
        // The router creates these whatever topics.auto-create says.
        new TopicProvisioner(admin, servers, true)
                .ensure(Stream.concat(changelogs.stream(), Stream.of(OffsetJournal.spec(config)))
                        .toList());
        Map<String, TopicDescription> missing = old.destinations();
        missing.keySet()
                .removeAll(AdminCalls.describeExisting(admin, missing.keySet()).keySet());
        if (!missing.isEmpty() && !config.topics().autoCreate()) {
            throw new StartRefused(
                    "The new cluster lacks the destinations %s, and topics.auto-create is off. Create them"
                            .formatted(missing.keySet()));
        }
        missing.values().forEach(this::createLike);
        new TopicProvisioner(admin, servers, false).awaitTopicIds(List.copyOf(missing.keySet()));
    }

    private void createLike(TopicDescription destination) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, destination.name());
        Map<String, String> settings = new HashMap<>(Map.of(
                TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                Integer.toString(config.topics().minInsyncReplicas())));
        AdminCalls.await(old.admin().describeConfigs(List.of(resource)).all()).values().stream()
                .flatMap(found -> found.entries().stream())
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                        && DESTINATION_SETTINGS.contains(entry.name()))
                .forEach(entry -> settings.put(entry.name(), entry.value()));
        int partitions = destination.partitions().size();
        NewTopic topic = new NewTopic(
                        destination.name(), partitions, (short) config.topics().replication())
                .configs(settings);
        try {
            AdminCalls.await(admin.createTopics(List.of(topic)).all());
        } catch (RetriableException outage) {
            throw outage;
        } catch (ApiException e) {
            StartRefused refused = new StartRefused(("The new cluster refuses the destination %s with %d partitions and"
                            + " the settings %s: %s Create it yourself, and repeat the move")
                    .formatted(topic.name(), partitions, new TreeMap<>(settings), e.getMessage()));
            refused.initCause(e);
            throw refused;
        }
    }

    /**
     * Gives the new topics the generations of the old ones, so that they count as no loss. Commands get their places from
     * the offsets of their topic, which begin again, so its generation rises.
     */
    public void continueGenerations() {
        String commands = config.topicNames().commands();
        Map<String, Integer> numbers = new HashMap<>(Map.of(commands, 0));
        TopicGeneration.stored(new OperationsTopic(old.config()))
                .forEach((topic, generation) -> numbers.put(topic, generation.number()));
        new TopicLosses(config).markMoved(commands, numbers.merge(commands, 1, Integer::sum));
        AdminCalls.describeExisting(admin, numbers.keySet())
                .forEach((name, topic) -> new TopicGeneration(
                                numbers.getOrDefault(name, 0), topic.topicId().toString())
                        .store(name, Optional.empty(), new OperationsTopic(config)));
    }

    /** Lets parts use this cluster. It is the last step of a move. */
    public void open() {
        PartitionHistory.store(config, StoredCount.ready(config.topics().partitions()));
    }

    @Override
    public void close() {
        admin.close();
    }
}
