package io.tailrace.operations.erase;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.RecordedDestinations;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Collects the target's events over all rounds, by source. The raw topic also has those of {@code emit}, and those that
 * retention or an earlier erasure has deleted from the outbox. The subscriptions' stream can keep events for longer than
 * the raw topic. So can a destination, which a subscription reads until it has reached the stream. Not thread-safe.
 */
final class KnownEvents {

    private final TailraceConfig config;
    private final ErasureTarget target;
    private final Progress progress;
    private final Map<String, Set<Event>> events = new HashMap<>();
    private final Map<String, Set<UUID>> shared = new HashMap<>();
    private final Map<TopicPartition, Long> readUpTo = new HashMap<>();
    private final Set<String> destinations = new TreeSet<>();
    private final Set<String> unreadable = new TreeSet<>();
    private boolean hasNewEvents;

    KnownEvents(TailraceConfig config, ErasureTarget target, Progress progress) {
        this.config = config;
        this.target = target;
        this.progress = progress;
        destinations.add(config.topicNames().subscriptionStream());
        if (InboundConfig.isConfigured(config)) {
            destinations.add(config.topicNames().inboundEvents());
        }
        try {
            destinations.addAll(new RecordedDestinations(config).read().keySet());
        } catch (UnknownTopicOrPartitionException noRouterHasRun) {
            // Nothing has reached a destination.
        }
    }

    void add(String source, Event event) {
        hasNewEvents |=
                events.computeIfAbsent(source, _ -> new LinkedHashSet<>()).add(event);
    }

    /** Adds the events that have reached the topics since the last call. */
    void readTopics(Predicate<UUID> slice) {
        readUpTo.putAll(addFrom(readUpTo, slice));
    }

    /** Adds the slice's events from the whole topics. It does not change where {@link #readTopics} goes on. */
    void rereadTopics(Predicate<UUID> slice) {
        addFrom(Map.of(), slice);
    }

    /** Forgets the events with other ids. What is known of shared ids stays. */
    void retain(Set<UUID> ids) {
        events.values().forEach(own -> own.removeIf(event -> !ids.contains(event.id())));
    }

    private Map<TopicPartition, Long> addFrom(Map<TopicPartition, Long> starts, Predicate<UUID> slice) {
        return read(starts, headers -> {
            if (target.matches(headers)) {
                Event.of(headers)
                        .filter(event -> !events.getOrDefault(sourceOf(headers), Set.of())
                                .contains(event))
                        .filter(event -> slice.test(event.id()))
                        .ifPresent(event -> add(sourceOf(headers), event));
            }
        });
    }

    /** Reads the topics again, for events outside the target that have the id of a known one. They may precede it. */
    void findSharedIds() {
        if (hasNewEvents) {
            Map<String, Set<UUID>> ids = new HashMap<>();
            events.forEach(
                    (source, own) -> ids.put(source, own.stream().map(Event::id).collect(Collectors.toSet())));
            read(Map.of(), headers -> {
                if (!target.matches(headers)) {
                    Event.idOf(headers)
                            .filter(ids.getOrDefault(sourceOf(headers), Set.of())::contains)
                            .ifPresent(id -> sharedIds(sourceOf(headers)).add(id));
                }
            });
            hasNewEvents = false;
        }
    }

    /** Returns the events in the order of their discovery, which within a key is that of the raw topic. */
    List<Event> of(String source) {
        return List.copyOf(events.getOrDefault(source, Set.of()));
    }

    /** The ids that an event outside the target has too. The caller may add some. */
    Set<UUID> sharedIds(String source) {
        return shared.computeIfAbsent(source, _ -> new HashSet<>());
    }

    /** The destinations that ACLs or an outage have hidden. */
    Set<String> unreadable() {
        return unreadable;
    }

    static String sourceOf(Headers headers) {
        return headers.text(HeaderName.CE_SOURCE).orElse("");
    }

    /** Returns the ends up to which it has read. */
    private Map<TopicPartition, Long> read(Map<TopicPartition, Long> starts, Consumer<Headers> reader) {
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            String raw = config.topicNames().rawEvents();
            progress.begin("reading " + raw);
            List<TopicPartition> partitions = scanner.partitionsIfAny(raw);
            Map<TopicPartition, Long> ends = new HashMap<>();
            if (!partitions.isEmpty()) {
                ends.putAll(AdminCalls.highWatermarks(config.kafka(), partitions));
                PartitionHistory.readIfAllowed(config)
                        .inOrderOfGrowth(ends)
                        .forEach(group -> readRanges(scanner, starts, group, reader));
            }
            for (String topic : destinations) {
                if (!unreadable.contains(topic)) {
                    ends.putAll(readDestination(scanner, topic, starts, reader));
                }
            }
            return ends;
        }
    }

    /** Does not wait for open transactions, because the raw topic still has their events. */
    private Map<TopicPartition, Long> readDestination(
            TopicScanner scanner, String topic, Map<TopicPartition, Long> starts, Consumer<Headers> reader) {
        progress.begin("reading " + topic);
        try {
            Map<TopicPartition, Long> ends = scanner.endOffsets(scanner.partitionsIfAny(topic));
            readRanges(scanner, starts, ends, reader);
            return ends;
        } catch (AuthorizationException | TimeoutException _) {
            unreadable.add(topic);
            return Map.of();
        }
    }

    private void readRanges(
            TopicScanner scanner,
            Map<TopicPartition, Long> starts,
            Map<TopicPartition, Long> ends,
            Consumer<Headers> reader) {
        Map<TopicPartition, Long> from = new HashMap<>(scanner.beginningOffsets(ends.keySet()));
        from.replaceAll((partition, first) -> Math.max(first, starts.getOrDefault(partition, 0L)));
        scanner.read(from, ends, TopicScanner.READ_TIMEOUT, record -> {
            reader.accept(KafkaHeaders.fromKafka(record.headers()));
            progress.add(1);
        });
    }
}
