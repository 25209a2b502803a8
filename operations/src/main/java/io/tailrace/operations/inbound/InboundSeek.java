package io.tailrace.operations.inbound;

import io.tailrace.contract.Plural;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.inbound.StoredPositions.Position;
import io.tailrace.postgres.Commits;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Sets where the receiver goes on in the topics of an inbound, and ends their refusal. All topics change in one
 * transaction, and the receiver may run meanwhile. Thread-safe.
 *
 * <p>Only the inbox keeps a repeated event from taking effect again. A position therefore goes back only over offsets that
 * were received, and that the inbox still remembers. Any other offset may have been handled, here or by another consumer.
 * Before the first start, a seek only chooses the beginning, and has no limit.
 *
 * <p>A topic with a new id may hold copies from its {@link Predecessor}, or new records with old timestamps. Stopping short
 * of them could lose events, so such a seek is refused instead.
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
     * @param repeated what was received, and is read again
     * @param kept what was received, and lies before the new position
     * @param taken what is read although it may take effect twice
     * @param withheld what lies between the target and a limit
     * @param isBeginningKnown false if the position has no stored beginning, so that all offsets count as received
     * @param copiesUntil present if the topic has a new id; {@code repeated} then counts the offsets before this time
     */
    public record Move(
            String topic,
            int partition,
            Optional<Long> from,
            long to,
            long skipped,
            long repeated,
            long kept,
            Risk taken,
            Risk withheld,
            boolean isBeginningKnown,
            Optional<Instant> copiesUntil) {

        /** Whether the position has stopped short of the target. */
        public boolean isLimited() {
            return !withheld.isNone();
        }
    }

    /**
     * Counts the offsets before a position that the inbox does not protect.
     *
     * @param unread never received, so another consumer may have handled them
     * @param forgotten received, but retention may have removed their inbox rows
     */
    public record Risk(long unread, long forgotten) {

        public static final Risk NONE = new Risk(0, 0);

        public Risk plus(Risk other) {
            return new Risk(unread + other.unread, forgotten + other.forgotten);
        }

        public boolean isNone() {
            return equals(NONE);
        }
    }

    /**
     * @param only one of the inbound's topics; empty for all
     * @param acceptsRepeats whether to go back past the limits
     */
    public record Request(SeekTarget to, Optional<String> only, boolean acceptsRepeats, boolean dryRun) {

        boolean isTakeover() {
            return switch (to) {
                case SeekTarget.Group _ -> true;
                case SeekTarget.Time _ -> false;
            };
        }
    }

    /**
     * @param rememberedSince the inbox has a row for each event that was handled since then
     * @param remembered the offsets of that time
     * @param copied the end of the offsets that may be copies from the predecessor
     * @param unprotected the end of those that could take effect again
     */
    private record Target(
            SenderTopic topic,
            Map<TopicPartition, Long> wanted,
            Instant rememberedSince,
            Map<TopicPartition, Long> remembered,
            Map<TopicPartition, Long> highWatermarks,
            Optional<Predecessor> predecessor,
            Map<TopicPartition, Long> copied,
            Map<TopicPartition, Long> unprotected) {

        /** Counts the unprotected offsets from these on. */
        long unprotectedFrom(Map<TopicPartition, Long> offsets) {
            return unprotected.entrySet().stream()
                    .mapToLong(end -> Math.max(0, end.getValue() - offsets.getOrDefault(end.getKey(), 0L)))
                    .sum();
        }
    }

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

    /** Seeks to a {@linkplain SeekTarget.Time time}, within the limits. */
    public List<Move> run(Instant to, Optional<String> only, boolean dryRun) {
        return run(new Request(new SeekTarget.Time(to), only, false, dryRun));
    }

    /**
     * @throws StartRefused if a group cannot be taken over exactly, or a new topic may hold copies that
     *     would take effect again
     * @throws OperationFailedException if a topic is unknown or missing, or the database fails
     */
    public List<Move> run(Request request) {
        List<Target> targets = findTargets(request.to(), request.only());
        if (!request.acceptsRepeats()) {
            refuseCopies(targets, request.to());
        }
        return new OperatorDatabase(config.source()).call("setting the positions", connection -> {
            connection.setAutoCommit(false);
            StoredPositions positions = new StoredPositions(connection, config);
            if (!request.dryRun()) {
                positions.lock();
            }
            List<Move> moves = new ArrayList<>();
            for (Target target : targets) {
                moves.addAll(move(positions, target, request));
            }
            Commits.commit(connection);
            return List.copyOf(moves);
        });
    }

    /** Returns a time after the timestamps of the received records; empty if none was received. It does not ask Kafka. */
    public Optional<Instant> receivedUntil() {
        return inbound.topics().stream()
                .flatMap(topic -> predecessor(topic, "").stream())
                .map(Predecessor::receivedUntil)
                .max(Comparator.naturalOrder());
    }

    /** Returns the command line of a seek in this inbound. */
    public String commandLine(String... options) {
        List<String> words = new ArrayList<>(List.of("subscriptions", "seek", inbound.name()));
        if (inbound.source().isPresent()) {
            words.addAll(List.of("--source", config.source().name()));
        }
        words.addAll(List.of(options));
        return ShellText.commandLine(words);
    }

    private Optional<Predecessor> predecessor(String topic, String presentId) {
        return new OperatorDatabase(config.source()).call("reading the positions", connection -> {
            StoredPositions positions = new StoredPositions(connection, config);
            List<Position> former = positions.read(topic).stream()
                    .filter(each -> !each.topicId().equals(presentId))
                    .toList();
            boolean usesIds = !inbound.eventId().equals(Optional.of(InboundConfig.BY_POSITION));
            return Predecessor.read(
                    connection,
                    config,
                    topic,
                    former,
                    usesIds,
                    config.retention().oldestDeduplicated(clock.instant()));
        });
    }

    private void refuseCopies(List<Target> targets, SeekTarget to) {
        List<String> lines = new ArrayList<>();
        for (Target target : targets) {
            if (target.unprotectedFrom(target.wanted()) > 0) {
                String topic = target.topic().name();
                Predecessor former = target.predecessor().orElseThrow();
                lines.add(
                        ("Topic %s has a new id, and up to %s from before %s. They may be a mirror's copies of records"
                                        + " that were already handled, which the receiver would not recognize.")
                                .formatted(
                                        topic,
                                        Plural.of(
                                                target.unprotectedFrom(
                                                        target.topic().starts()),
                                                "record"),
                                        former.unprotectedUntil()));
                lines.add("To lose nothing, read them. Each copy then takes effect again: "
                        + (to.equals(new SeekTarget.Time(EARLIEST))
                                ? commandLine("--topic", topic, "--to", "earliest", "--accept-repeats")
                                : "repeat this command with --accept-repeats"));
                String skip =
                        commandLine("--topic", topic, "--to", former.skipTo().toString());
                lines.add("If they are copies, and the former topic was received to its end, skip them"
                        + (former.skipTo().isBefore(former.unprotectedUntil())
                                ? ". A sender's clock was ahead, so the last copies take effect again: " + skip
                                        + " --accept-repeats"
                                : ": " + skip));
            }
        }
        if (!lines.isEmpty()) {
            if (targets.size() > 1) {
                lines.add("No position has changed, so afterwards repeat this seek for the other topics.");
            }
            throw new StartRefused(lines);
        }
    }

    /** Asks Kafka before the transaction begins, so that a slow broker does not hold up the receiver. */
    private List<Target> findTargets(SeekTarget to, Optional<String> only) {
        if (only.isPresent() && !inbound.topics().contains(only.get())) {
            throw new OperationFailedException("inbound %s does not read %s; its topics are %s"
                    .formatted(inbound.name(), only.get(), inbound.topics()));
        }
        Instant remembered = config.retention().oldestDeduplicated(clock.instant());
        List<SenderTopic> topics = new ArrayList<>();
        try (Admin admin = KafkaClients.admin(config.kafka());
                TopicScanner scanner = TopicScanner.forPeeking(config.kafka())) {
            for (String name : only.map(List::of).orElse(inbound.topics())) {
                SenderTopic topic = SenderTopic.read(admin, scanner, name)
                        .orElseThrow(() -> new OperationFailedException(
                                "topic %s does not exist: have the sender create it, or choose another with --topic"
                                        .formatted(name)));
                topics.add(topic);
            }
            Map<TopicPartition, Long> wanted = new HashMap<>();
            switch (to) {
                case SeekTarget.Group(String id) -> wanted.putAll(new GroupTakeover(admin, id, topics).offsets());
                case SeekTarget.Time(Instant time) ->
                    topics.forEach(topic -> wanted.putAll(topic.offsetsAt(scanner, time)));
            }
            return topics.stream()
                    .map(topic -> {
                        Optional<Predecessor> former = predecessor(topic.name(), topic.id());
                        return new Target(
                                topic,
                                wanted,
                                remembered,
                                topic.offsetsAt(scanner, remembered),
                                AdminCalls.listOffsets(admin, topic.partitions(), OffsetSpec.latest()),
                                former,
                                former.map(each -> topic.offsetsAt(scanner, each.receivedUntil()))
                                        .orElse(Map.of()),
                                former.map(each -> topic.offsetsAt(scanner, each.unprotectedUntil()))
                                        .orElse(Map.of()));
                    })
                    .toList();
        }
    }

    private List<Move> move(StoredPositions positions, Target target, Request request) throws SQLException {
        SenderTopic topic = target.topic();
        Map<Integer, Position> own = topic.own(positions.read(topic.name()));
        boolean hasReceived =
                own.values().stream().anyMatch(each -> !each.received().isEmpty());
        boolean hasBegun = hasReceived || positions.isStarted(topic.name());
        List<Move> moves = new ArrayList<>();
        for (TopicPartition partition : topic.partitions()) {
            Optional<Position> stored = Optional.ofNullable(own.get(partition.partition()));
            Move move = plan(target, partition, stored, hasBegun && !request.acceptsRepeats());
            if (request.isTakeover() && move.isLimited()) {
                throw new StartRefused(
                        ("The group's offset in %s lies before records that were skipped here, or that the inbox has"
                                        + " forgotten. They could take effect twice. To read them nevertheless, add --accept-repeats")
                                .formatted(partition));
            }
            if (request.isTakeover() && hasReceived && move.skipped() > 0) {
                throw new StartRefused(
                        ("The group is ahead of the receiver in %s, so this service's subscriptions would miss %s. If the"
                                        + " group has done their work, as after a rollback, stop the executors, seek to latest, and"
                                        + " repeat this with --accept-repeats. If the group is another listener, stop the executors"
                                        + " only once they have received as far as the group has read")
                                .formatted(partition, Plural.of(move.skipped(), "offset")));
            }
            moves.add(move);
            if (!request.dryRun()) {
                // A partition that the receiver has not seen yet must still wait for the older ones.
                boolean isAdded = stored.map(Position::isAdded).orElse(!own.isEmpty());
                positions.write(inbound.name(), partition, topic.id(), move.to(), isAdded);
                // What a group has left unhandled is no history for any subscription.
                long historyEnd = stored.map(Position::historyEnd).orElse(0L);
                positions.writeBeginning(
                        partition, stored, request.isTakeover() ? Math.min(historyEnd, move.to()) : historyEnd);
            }
        }
        if (!request.dryRun()) {
            positions.removeFormer(topic.name(), topic.id());
        }
        return moves;
    }

    private static Move plan(Target target, TopicPartition partition, Optional<Position> stored, boolean hasLimits) {
        OffsetRanges received = stored.map(Position::received).orElse(OffsetRanges.NONE);
        long next =
                stored.map(Position::nextOffset).orElse(target.topic().starts().getOrDefault(partition, 0L));
        // The inbox's retention runs from the handling of an event, however old its record was then.
        boolean isYoung = stored.flatMap(Position::createdAt)
                .filter(target.rememberedSince()::isBefore)
                .isPresent();
        long remembered = isYoung ? 0 : Math.min(next, target.remembered().getOrDefault(partition, 0L));
        // A truncated partition can end before the offset at which it was begun.
        long begun =
                Math.min(received.unbrokenFrom(next), target.highWatermarks().getOrDefault(partition, 0L));
        long wanted = target.wanted().getOrDefault(partition, 0L);
        long to = hasLimits ? Math.max(wanted, Math.max(begun, remembered)) : wanted;
        return new Move(
                partition.topic(),
                partition.partition(),
                stored.map(Position::nextOffset),
                to,
                received.countAbsent(next, to),
                received.count(to, next) + Math.max(0, target.copied().getOrDefault(partition, 0L) - to),
                received.count(0, to),
                new Risk(received.countAbsent(to, next), received.count(to, remembered)),
                new Risk(received.countAbsent(wanted, to), received.count(wanted, Math.min(to, remembered))),
                stored.map(each -> each.createdAt().isPresent()).orElse(true),
                target.predecessor().map(Predecessor::receivedUntil));
    }
}
