package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.deadletter.DiscardLog;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.TopicScanner;
import java.util.Optional;
import java.util.Set;

/**
 * The raw events that the engine or the router has refused, and that no subscription may therefore get. Immutable.
 *
 * <p>Every refusal leaves a dead letter, which stays until it is replayed, or is entered in the {@link DiscardLog}. So
 * this class reads the router's decisions instead of repeating them with today's routes and limits.
 */
public record RefusedEvents(Set<String> deadLetterIds, DiscardLog discarded) {

    public static RefusedEvents read(TailraceConfig config) {
        // The dead letters come first, so that one that is discarded meanwhile is found in either.
        CompactedTopicReader letters =
                new CompactedTopicReader(config.kafka(), config.topicNames().deadLetters(Topics.EVENTS));
        Set<String> dead = Set.copyOf(DeadLetterLog.read(
                        letters,
                        Topics.EVENTS,
                        TopicScanner.READ_TIMEOUT,
                        letter -> Optional.of(DeadLetterIds.of(
                                Topics.EVENTS, DeadLetterIds.rowId(letter.key().utf8()), letter.headers())))
                .live((id, _) -> id));
        return new RefusedEvents(dead, DiscardLog.read(config, Topics.EVENTS));
    }

    /** @param placed the headers of the raw record, with its whole {@code tailrace-seq} */
    public boolean contains(Headers placed) {
        String id = placed.text(HeaderName.CE_ID).orElse("");
        return isInvalid(placed)
                || deadLetterIds.contains(DeadLetterIds.of(Topics.EVENTS, id, placed))
                || discarded.contains(id, placed);
    }

    /** No replay mends these faults. They count without a dead letter, which may be lost or not written yet. */
    private static boolean isInvalid(Headers raw) {
        return raw.text(HeaderName.REASON).isPresent()
                || RowName.event(raw.text(HeaderName.CE_TYPE).orElse(""))
                        .name()
                        .filter(name -> name.version(raw.intValue(HeaderName.CE_EVENTVERSION))
                                .isPresent())
                        .isEmpty();
    }
}
