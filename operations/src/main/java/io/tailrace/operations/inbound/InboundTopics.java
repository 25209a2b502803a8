package io.tailrace.operations.inbound;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RecordCounts;
import io.tailrace.operations.inbound.InboundTopic.Condition;
import io.tailrace.operations.inbound.InboundTopic.Lag;
import io.tailrace.operations.inbound.StoredPositions.Position;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;

/** Compares the stored positions of one source with the senders' topics. It needs no running receiver. Thread-safe. */
public final class InboundTopics {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration COUNTED = Duration.ofDays(1);

    private final TailraceConfig config;
    private final OperatorDatabase database;

    /** @param config restricted to one source */
    public InboundTopics(TailraceConfig config, OperatorDatabase database) {
        this.config = config;
        this.database = database;
    }

    /**
     * Returns every configured topic.
     *
     * @param maxAge a topic is behind if an unread record is older
     */
    public List<InboundTopic> read(Admin admin, Duration maxAge, Clock clock) {
        Map<String, List<Position>> positions = readPositions();
        Map<String, RecordCounts> counts =
                RecordCounts.byTopic(config, database, clock.millis() - COUNTED.toMillis(), clock.millis());
        List<InboundTopic> topics = new ArrayList<>();
        try (TopicScanner scanner =
                TopicScanner.forPeeking(ClientSettings.withShortTimeouts(config.kafka(), READ_TIMEOUT))) {
            for (InboundConfig inbound : InboundConfig.of(config)) {
                for (String name : inbound.topics()) {
                    List<Position> stored = positions.getOrDefault(name, List.of());
                    Found found = refusal(stored)
                            .map(Found::new)
                            .orElseGet(() -> inKafka(admin, scanner, name, stored, maxAge, clock));
                    RecordCounts lastDay = counts.getOrDefault(name, RecordCounts.NONE);
                    topics.add(new InboundTopic(
                            config.source().name(),
                            inbound.name(),
                            name,
                            found.condition(),
                            found.lag(),
                            found.waitsFor(),
                            lastDay,
                            lastDay.of(InboundOutcome.SHARED) > 0
                                    && inbound.eventId().isEmpty()));
                }
            }
        }
        return List.copyOf(topics);
    }

    private List<String> topicNames() {
        return InboundConfig.of(config).stream()
                .flatMap(inbound -> inbound.topics().stream())
                .toList();
    }

    private record Found(Condition condition, Optional<Lag> lag, String waitsFor) {
        Found(Condition condition) {
            this(condition, Optional.empty(), "");
        }
    }

    /** Has an entry for each configured topic. */
    private Map<String, List<Position>> readPositions() {
        List<String> names = topicNames();
        if (names.isEmpty()) {
            return Map.of();
        }
        return database.call("reading the positions of the received topics", connection -> {
            StoredPositions positions = new StoredPositions(connection, config);
            Map<String, List<Position>> all = new TreeMap<>();
            for (String name : names) {
                all.put(name, positions.read(name));
            }
            return all;
        });
    }

    private static Optional<Condition> refusal(List<Position> stored) {
        return stored.stream()
                .flatMap(each -> each.refusal().stream())
                .findFirst()
                .map(Condition::ofRefusal);
    }

    private Found inKafka(
            Admin admin, TopicScanner scanner, String name, List<Position> stored, Duration maxAge, Clock clock) {
        Optional<String> waitsFor =
                stored.stream().flatMap(each -> each.waiting().stream()).findFirst();
        try {
            Optional<SenderTopic> topic = SenderTopic.read(admin, scanner, name);
            if (topic.isEmpty()) {
                return new Found(Condition.NO_TOPIC);
            }
            Lag lag = lag(scanner, topic.get(), stored, clock);
            Condition pace = lag.oldest().compareTo(maxAge) > 0 ? Condition.BEHIND : Condition.READING;
            return waitsFor.map(cause -> new Found(Condition.WAITING, Optional.of(lag), cause))
                    .orElse(new Found(stored.isEmpty() ? Condition.NOT_BEGUN : pace, Optional.of(lag), ""));
        } catch (AuthorizationException _) {
            return new Found(Condition.FORBIDDEN);
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            // What stops the receiver, such as a damaged record, also stops the measurement of the lag.
            return new Found(Condition.WAITING, Optional.empty(), waitsFor.orElseThrow(() -> e));
        }
    }

    /** Reads the first unread record of each partition, because markers and aborted records are no backlog. */
    private Lag lag(TopicScanner scanner, SenderTopic topic, List<Position> stored, Clock clock) {
        Map<TopicPartition, Long> from = new HashMap<>(topic.starts());
        topic.own(stored)
                .forEach((partition, position) -> from.computeIfPresent(
                        new TopicPartition(topic.name(), partition),
                        (_, start) -> Math.max(start, position.nextOffset())));
        Map<TopicPartition, Long> ends = new HashMap<>(topic.ends());
        ends.entrySet().removeIf(end -> from.getOrDefault(end.getKey(), 0L) >= end.getValue());
        from.keySet().retainAll(ends.keySet());
        if (ends.isEmpty()) {
            return new Lag(0, Duration.ZERO);
        }

        record First(long offset, long timeMs) {}
        Map<TopicPartition, First> firsts = new HashMap<>();
        scanner.scan(
                        from,
                        ends,
                        ScanLimit.total(ClientSettings.callTimeout(config.kafka(), READ_TIMEOUT)),
                        firsts::containsKey,
                        record -> firsts.putIfAbsent(
                                TopicScanner.partitionOf(record), new First(record.offset(), record.timestamp())))
                .throwIfTimedOut();
        long offsets = firsts.entrySet().stream()
                .mapToLong(each ->
                        ends.getOrDefault(each.getKey(), 0L) - each.getValue().offset())
                .sum();
        long now = clock.millis();
        // A record without a timestamp has -1.
        long oldestMs = firsts.values().stream()
                .mapToLong(First::timeMs)
                .filter(time -> time >= 0)
                .reduce(now, Math::min);
        return new Lag(offsets, Duration.ofMillis(now - oldestMs));
    }
}
