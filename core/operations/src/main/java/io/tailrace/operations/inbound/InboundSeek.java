package io.tailrace.operations.inbound;

import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.inbound.StoredPositions.Position;
import io.tailrace.postgres.Commits;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * Sets where the receiver goes on in the topics of an inbound, and ends their refusal. All topics change in one
 * transaction, and the receiver may run meanwhile. Thread-safe.
 *
 * <p>Only the inbox keeps a repeated event from taking effect again, so no position goes back further than the inbox
 * remembers. A topic that was never read has no such limit.
 */
public final class InboundSeek {

    /** The target that stands for the oldest retained record. */
    public static final Instant EARLIEST = Instant.MIN;

    /** The target that stands for the end of each partition. */
    public static final Instant LATEST = Instant.MAX;

    /**
     * The change of one partition. Counts are in offsets, which include transaction markers and aborted records.
     *
     * @param from empty if the partition was never read
     * @param skipped what is now never received, including what Kafka has already deleted
     * @param repeated what is read again
     * @param isLimited whether the target lay before what the inbox remembers
     */
    public record Move(
            String topic,
            int partition,
            Optional<Long> from,
            long to,
            long skipped,
            long repeated,
            boolean isLimited) {}

    /** @param remembered the offsets from which the inbox has a row for each handled event */
    private record Target(SenderTopic topic, Map<TopicPartition, Long> wanted, Map<TopicPartition, Long> remembered) {}

    private final TailraceConfig config;
    private final InboundConfig inbound;
    private final Clock clock;

    /**
     * @param config restricted to one source
     * @throws OperationFailedException if the source has no such inbound
     */
    public InboundSeek(TailraceConfig config, String name, Clock clock) {
        List<InboundConfig> all = InboundConfig.of(config);
        this.config = config;
        this.clock = clock;
        this.inbound = all.stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new OperationFailedException("there is no inbound '%s'; the configuration of %s has %s"
                                .formatted(
                                        name,
                                        config.source().name(),
                                        all.stream().map(InboundConfig::name).toList())));
    }

    /**
     * @param to a time of the records' timestamps, {@link #EARLIEST} or {@link #LATEST}
     * @param only one of the inbound's topics; empty for all
     * @throws StartRefused if the schema is not migrated
     * @throws OperationFailedException if a topic is unknown or missing, or the database fails
     */
    public List<Move> run(Instant to, Optional<String> only, boolean dryRun) {
        List<Target> targets = findTargets(to, only);
        return new OperatorDatabase(config.source()).call("setting the positions", connection -> {
            connection.setAutoCommit(false);
            StoredPositions positions = new StoredPositions(connection, config);
            if (!positions.exist()) {
                throw new StartRefused("The schema has no table for received topics. First run: tailrace db migrate");
            }
            if (!dryRun) {
                positions.lock();
            }
            List<Move> moves = new ArrayList<>();
            for (Target target : targets) {
                moves.addAll(move(positions, target, dryRun));
            }
            Commits.commit(connection);
            return List.copyOf(moves);
        });
    }

    /** Asks Kafka before the transaction begins, so that a slow broker does not hold up the receiver. */
    private List<Target> findTargets(Instant to, Optional<String> only) {
        if (only.isPresent() && !inbound.topics().contains(only.get())) {
            throw new OperationFailedException("inbound %s does not read %s; its topics are %s"
                    .formatted(inbound.name(), only.get(), inbound.topics()));
        }
        Instant remembered = config.retention().oldestDeduplicated(clock.instant());
        List<Target> targets = new ArrayList<>();
        try (Admin admin = KafkaClients.admin(config.kafka());
                TopicScanner scanner = TopicScanner.forPeeking(config.kafka())) {
            for (String name : only.map(List::of).orElse(inbound.topics())) {
                SenderTopic topic = SenderTopic.read(admin, scanner, name)
                        .orElseThrow(() -> new OperationFailedException(
                                "topic %s does not exist: have the sender create it, or choose another with --topic"
                                        .formatted(name)));
                targets.add(new Target(topic, topic.offsetsAt(scanner, to), topic.offsetsAt(scanner, remembered)));
            }
        }
        return targets;
    }

    private List<Move> move(StoredPositions positions, Target target, boolean dryRun) throws SQLException {
        SenderTopic topic = target.topic();
        Map<Integer, Position> own = topic.own(positions.read(topic.name()));
        List<Move> moves = new ArrayList<>();
        for (TopicPartition partition : topic.partitions()) {
            Optional<Position> stored = Optional.ofNullable(own.get(partition.partition()));
            Move move = plan(target, partition, stored.map(Position::nextOffset));
            moves.add(move);
            if (!dryRun) {
                // A partition that the receiver has not seen yet must still wait for the older ones.
                boolean isAdded = stored.map(Position::isAdded).orElse(!own.isEmpty());
                positions.write(inbound.name(), partition, topic.id(), move.to(), isAdded);
            }
        }
        if (!dryRun) {
            positions.removeFormer(topic.name(), topic.id());
        }
        return moves;
    }

    private static Move plan(Target target, TopicPartition partition, Optional<Long> from) {
        long wanted = target.wanted().getOrDefault(partition, 0L);
        long limit = Math.min(from.orElse(0L), target.remembered().getOrDefault(partition, 0L));
        long to = Math.max(wanted, limit);
        long next = from.orElse(target.topic().starts().getOrDefault(partition, 0L));
        return new Move(
                partition.topic(),
                partition.partition(),
                from,
                to,
                Math.max(0, to - next),
                Math.max(0, next - to),
                to > wanted);
    }
}
