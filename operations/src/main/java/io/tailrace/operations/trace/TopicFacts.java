package io.tailrace.operations.trace;

import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.RawEventFetcher;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TimeIds;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Learns from the raw topics and the audit feed when a row was captured and delivered. Not thread-safe. */
final class TopicFacts {

    /** Searches start this much earlier, because the clocks of the parts differ. */
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(1);

    private final Topics topics;
    private final TopicSearch search;
    private final Map<TopicPartition, Long> routed;

    /** @param routed the offsets before which the router has finished the raw topics */
    TopicFacts(Topics topics, TopicSearch search, Map<TopicPartition, Long> routed) {
        this.topics = topics;
        this.search = search;
        this.routed = routed;
    }

    /** Looks for a row of which only the id is known. */
    void discover(FoundRows found) {
        for (String kind : List.of(Topics.EVENTS, Topics.COMMANDS)) {
            if (found.rows.isEmpty()) {
                search.find(rawTopic(kind), Optional.empty(), start(found, Stream.of()), found::isRow)
                        .map(TopicFacts::copy)
                        .ifPresent(copy -> found.row(
                                        copy.headers()
                                                .text(HeaderName.CE_SOURCE)
                                                .orElse(""),
                                        kind)
                                .copies
                                .add(copy));
            }
        }
    }

    /** Like {@link #addSteps}, but omits the capture of a row that is known to have come further. */
    void addLastStep(FoundRows found, RowFacts row, RowState passed) {
        if (isUnexplainedEvent(row)) {
            addDelivery(found, row, start(found, row));
        }
        if (isUnexplainedEvent(row)) {
            addSteps(found, row, passed);
        }
    }

    /**
     * @param passed the state of an event that the router has read, and that is nowhere else
     * @return whether the raw record was found
     */
    boolean addSteps(FoundRows found, RowFacts row, RowState passed) {
        RowFacts.Channel facts = row.channel(row.kind);
        Instant from = start(found, row);
        var raw = find(rawTopic(row.kind), found, row, from);
        raw.ifPresent(record -> {
            row.copies.add(copy(record));
            addCommit(row);
            facts.step(
                    "Captured in %s, partition %s, offset %s"
                            .formatted(record.topic(), record.partition(), record.offset()),
                    time(record));
        });
        if (isUnexplainedEvent(row)) {
            RowState state = raw.map(record -> isRouted(record) ? passed : RowState.UNROUTED)
                    .orElse(RowState.UNKNOWN);
            facts.progress =
                    facts.progress.with(state, raw.isEmpty() && !search.wasCut() ? RowProgress.NOT_CAPTURED : "");
            addDelivery(
                    found,
                    row,
                    raw.flatMap(TopicFacts::time)
                            .map(at -> at.minus(CLOCK_SKEW))
                            .orElse(from));
        }
        addCommit(row);
        return raw.isPresent();
    }

    String rawTopic(String kind) {
        return kind.equals(Topics.EVENTS) ? topics.rawEvents() : topics.rawCommands();
    }

    static boolean isUnexplainedEvent(RowFacts row) {
        return row.kind.equals(Topics.EVENTS) && row.channel(row.kind).progress.state() == RowState.UNKNOWN;
    }

    private boolean isRouted(ConsumerRecord<?, ?> raw) {
        return raw.offset() < routed.getOrDefault(TopicScanner.partitionOf(raw), 0L);
    }

    private void addDelivery(FoundRows found, RowFacts row, Instant from) {
        find(topics.auditFeed(), found, row, from).ifPresent(record -> {
            // The router has redacted this copy, possibly by rules that this process lacks.
            row.copies.add(0, copy(record));
            addCommit(row);
            RowFacts.Channel facts = row.channel(row.kind);
            facts.progress = RowProgress.of(RowState.DELIVERED);
            facts.step(
                    RowTrace.Step.Kind.DELIVERED,
                    "Delivered to " + row.header(HeaderName.DESTINATION).orElse(""),
                    time(record));
        });
    }

    private Optional<ConsumerRecord<byte[], byte[]>> find(String topic, FoundRows found, RowFacts row, Instant from) {
        return search.find(
                topic,
                Optional.of(row.header(HeaderName.CE_PARTITIONKEY).orElse(found.id)),
                from,
                headers -> found.isRow(headers)
                        && headers.text(HeaderName.CE_SOURCE).orElse("").equals(row.source)
                        && !row.isOtherEvent(headers));
    }

    private static Instant start(FoundRows found, RowFacts row) {
        List<Instant> known = row.channel(row.kind).steps.values().stream()
                .map(RowTrace.Step::at)
                .toList();
        return row.capturedAt
                // The id of a received event tells when the sender wrote it, which may be long before.
                .or(() -> row.received().flatMap(_ -> known.stream().min(Comparator.naturalOrder())))
                .map(at -> at.minus(CLOCK_SKEW))
                .orElseGet(() -> start(found, known.stream()));
    }

    /** Prefers the time in a version 7 id, because an application can backdate {@code occurred_at}. */
    private static Instant start(FoundRows found, Stream<Instant> known) {
        return found.uuid
                .flatMap(TimeIds::timeOf)
                .or(() -> known.min(Comparator.naturalOrder()))
                .orElse(Instant.EPOCH)
                .minus(CLOCK_SKEW);
    }

    private static void addCommit(RowFacts row) {
        LongStream times = row.copies.stream().flatMapToLong(copy -> CommitTime.of(copy.headers()).stream());
        row.channel(row.kind)
                .step("Committed", times.mapToObj(Instant::ofEpochMilli).findFirst());
    }

    private static StoredEvent copy(ConsumerRecord<byte[], byte[]> record) {
        Bytes payload =
                RawEventFetcher.eventOf(record).map(StoredEvent::payload).orElse(null);
        return new StoredEvent(KafkaHeaders.fromKafka(record.headers()), payload);
    }

    private static Optional<Instant> time(ConsumerRecord<?, ?> record) {
        return Optional.of(Instant.ofEpochMilli(record.timestamp()));
    }
}
