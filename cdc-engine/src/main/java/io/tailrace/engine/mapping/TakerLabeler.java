package io.tailrace.engine.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.RoutePattern;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Names the subscriptions that take an event in its record, so that the router addresses a pattern before an enrollment has
 * it. It begins with the table {@code subscription_pattern}, and follows the table's WAL messages, which precede every row
 * that commits after a change. Not thread-safe: each run has its own instance.
 */
public final class TakerLabeler {

    public static final String PREFIX = "tailrace.pattern";

    private static final int MAX_CACHED_NAMES = 4_096;

    private record Event(String name, OptionalInt version) {}

    private final Map<String, Patterns> bySubscription;
    private BoundedCache<Event, String> takers = new BoundedCache<>(MAX_CACHED_NAMES);

    /** @param stored the table's rows */
    public TakerLabeler(Map<String, Patterns> stored) {
        this.bySubscription = new TreeMap<>(stored);
    }

    /** Applies a genuine message. One that the table had already changes nothing. */
    void follow(JsonNode message) {
        String subscription = message.path("subscription").asText();
        if (message.path("forgotten").asBoolean()) {
            bySubscription.remove(subscription);
        }
        Instant at = Instant.EPOCH.plus(message.path("micros").asLong(), ChronoUnit.MICROS);
        Stream.of(PatternChange.Kind.values())
                .filter(kind -> kind.name().equals(message.path("change").asText()))
                .map(kind -> new PatternChange(message.path("pattern").asText(), at, kind, List.of()))
                .forEach(change -> bySubscription.put(
                        subscription,
                        bySubscription.getOrDefault(subscription, Patterns.NONE).plus(List.of(change))));
        takers = new BoundedCache<>(MAX_CACHED_NAMES);
    }

    /** Returns an event's record with its takers. A record that has no room for them is left to the enrollments. */
    CapturedRecord mark(CapturedRecord event, RecordSizeLimit limit) {
        if (bySubscription.isEmpty()) {
            return event;
        }
        Headers headers = event.headers();
        String names = takers.get(
                new Event(headers.text(HeaderName.CE_TYPE).orElse(""), headers.intValue(HeaderName.CE_EVENTVERSION)),
                this::takersOf);
        if (names.isEmpty()) {
            return event;
        }
        CapturedRecord marked = event.with(headers.with(HeaderName.TAKERS, names));
        return RecordSizeLimit.sizeUpperBound(marked) <= limit.maxBytes() ? marked : event;
    }

    private String takersOf(Event event) {
        List<String> matching = RowName.event(event.name())
                .name()
                .map(name -> RoutePattern.matching(
                        name, name.version(event.version()).orElse(1)))
                .orElse(List.of());
        return Addresses.of(bySubscription.entrySet().stream()
                .filter(each -> matching.stream().anyMatch(each.getValue()::isOpen))
                .map(Map.Entry::getKey)
                .toList());
    }
}
