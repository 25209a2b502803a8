package io.tailrace.operations.topics;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.State;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.kafka.topic.RecordedDestinations;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/**
 * The cluster that a namespace leaves. Its stored partition count says how far the move has come, so that a move can be
 * aborted without the new cluster. Not thread-safe.
 *
 * <table>
 * <caption>States</caption>
 * <tr><th>state</th><th>parts</th><th>the move</th></tr>
 * <tr><td>ready</td><td>run</td><td>has not begun, or was aborted</td></tr>
 * <tr><td>moving</td><td>refuse</td><td>can be repeated or aborted</td></tr>
 * <tr><td>moved</td><td>refuse for good</td><td>can only be completed, because the new cluster may be open</td></tr>
 * </table>
 */
public final class OldCluster implements AutoCloseable {

    /** The id of the new cluster's operations topic. Cluster ids can repeat. */
    static final String TARGET = OperationsKey.MOVED_TO.prefix();

    private final TailraceConfig config;
    private final Admin admin;
    private final Inventory inventory;
    private final StoppedParts parts;
    private State state;

    private OldCluster(TailraceConfig config, State state, Admin admin, Consumer<String> progress) {
        this.config = config;
        this.state = state;
        this.admin = admin;
        this.inventory = Inventory.read(admin, config);
        this.parts = new StoppedParts(admin, inventory, progress);
    }

    /**
     * @param config has all sources, and the old cluster's Kafka settings
     * @throws StartRefused if the namespace is not on that cluster, or is growing
     */
    public static OldCluster open(TailraceConfig config, Consumer<String> progress) {
        StoredCount stored = PartitionHistory.read(config)
                .stored()
                .orElseThrow(() -> new StartRefused(
                        "No router of namespace %s has run on %s. Give --from the file with the old cluster"
                                .formatted(config.namespace(), config.kafka().bootstrapServers())));
        if (stored.state() == State.GROWING) {
            throw new StartRefused(stored.refusal().orElseThrow());
        }
        Admin admin = KafkaClients.admin(config.kafka());
        try {
            return new OldCluster(
                    config.with(config.topics().withPartitions(stored.count())), stored.state(), admin, progress);
        } catch (RuntimeException e) {
            admin.close();
            throw e;
        }
    }

    /** Has the namespace's partition count. */
    public TailraceConfig config() {
        return config;
    }

    public State state() {
        return state;
    }

    /** @throws StartRefused if another verb has changed the state, before the caller got the engines' leases */
    public void requireSameState() {
        int count = config.topics().partitions();
        if (!PartitionHistory.read(config).stored().equals(Optional.of(new StoredCount(state, count, count)))) {
            throw new StartRefused("Another verb has changed the namespace meanwhile. Repeat this one");
        }
    }

    Admin admin() {
        return admin;
    }

    Inventory inventory() {
        return inventory;
    }

    /** Returns the {@link NewCluster#id} for which the namespace has left or is leaving; empty if it is not. */
    public Optional<String> target() {
        return state == State.READY
                ? Optional.empty()
                : Optional.ofNullable(new OperationsTopic(config).read(TARGET).get(""));
    }

    /**
     * Waits until stopped parts have left, and gives their groups valid offsets, as their own start would.
     *
     * @throws StartRefused if a part still runs, or an offset is lost
     */
    public void awaitRest() {
        parts.await();
        new GroupOffsets(admin, inventory).ensure();
    }

    /** Returns why the namespace cannot leave now, each with its fix. Changes nothing. */
    public List<String> obstacles(boolean acceptsLostPayloads) {
        return Stream.of(
                        parts.runningParts(),
                        parts.unfinishedWork(),
                        new LeftBehind(admin, inventory).obstacles(),
                        acceptsLostPayloads ? List.<String>of() : new RawPayloadNeeds(admin, inventory).obstacles())
                .flatMap(List::stream)
                .toList();
    }

    /** Makes parts and verbs refuse this cluster, and ends the replays that are under way. */
    public void leaveFor(String target) {
        new OperationsTopic(config).write(TARGET, Map.of("", target));
        enter(State.MOVING);
        List<String> replays = inventory.channels().stream()
                .map(config.namespace()::replayTransactionalId)
                .toList();
        AdminCalls.await(admin.fenceProducers(replays).all());
    }

    /** Lets parts use this cluster again. */
    public void stay() {
        enter(State.READY);
    }

    /** From here on the move cannot be aborted. */
    public void closeForGood() {
        enter(State.MOVED);
    }

    private void enter(State next) {
        int count = config.topics().partitions();
        PartitionHistory.store(config, new StoredCount(next, count, count));
        state = next;
    }

    Map<TopicPartition, Long> settledEnds(Collection<String> topics) {
        return parts.settledEnds(AdminCalls.describeExisting(admin, topics).keySet());
    }

    /** Returns the topics that routers have written for consumers, and the subscriptions' stream. */
    Map<String, TopicDescription> destinations() {
        Set<String> names =
                new TreeSet<>(new RecordedDestinations(config).read().keySet());
        names.removeIf(topic -> config.topicNames().isReserved(topic, inventory.subscriptions()));
        names.add(config.topicNames().subscriptionStream());
        if (InboundConfig.isConfigured(config)) {
            // Only the catch-up of an upgraded subscription reads it, and no catch-up moves.
            names.remove(config.topicNames().inboundEvents());
        }
        return new TreeMap<>(AdminCalls.describeExisting(admin, names));
    }

    @Override
    public void close() {
        admin.close();
    }
}
