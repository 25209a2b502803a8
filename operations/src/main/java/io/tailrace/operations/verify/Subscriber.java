package io.tailrace.operations.verify;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollment.Span;
import io.tailrace.operations.verify.Fact.Kind;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Says which events a subscription has to handle. The stream shows those that the router has addressed to it. For the others,
 * its enrollment says whether they should have reached it. No route and no destination has a say. Immutable.
 *
 * @param enrollment empty until an executor has enrolled the subscription
 */
record Subscriber(SubscriptionConfig config, Optional<Enrollment> enrollment) {

    /** Without an audit record, these leave open whether the router has let an event pass. */
    private static final Set<Kind> WITHHELD =
            EnumSet.of(Kind.UNREAD, Kind.STORED, Kind.DEAD_LETTER, Kind.TOMBSTONE, Kind.CLEARED);

    /** A declaration notes its time shortly before it commits, and applies only to the events that commit after it. */
    private static final long DECLARATION_MILLIS = 1_000;

    /** Whether executors read the stream. Before that, an unread event can be in the raw topic or in a destination. */
    boolean readsStream() {
        return enrollment.filter(each -> each.catchUp().isEmpty()).isPresent();
    }

    /** @param record the headers of a record of the stream */
    boolean isAddressed(Headers record) {
        return enrollment.isPresent()
                && Addresses.contains(
                        record.textOrNull(HeaderName.ADDRESSES),
                        enrollment.get().address());
    }

    /**
     * Returns the facts which show that the router has let an event of the subscription's patterns pass: the addressed
     * records first, then the audit records, then the raw records.
     *
     * @param knowsWithheld whether the router's waiting rows and dead letters could be read
     */
    List<Fact> passages(List<Fact> facts, boolean knowsWithheld) {
        Stream<Fact> addressed = Fact.select(facts, Kind.ADDRESSED).stream()
                .filter(fact -> fact.channel().equals(config.name()));
        List<Fact> event = facts.stream()
                .filter(fact -> fact.channel().equals(Topics.EVENTS))
                .toList();
        boolean hasPassed = knowsWithheld && event.stream().noneMatch(fact -> WITHHELD.contains(fact.kind()));
        Stream<Fact> others = Stream.concat(
                Fact.select(event, Kind.AUDIT).stream(), event.stream().filter(fact -> hasPassed && fact.isRaw()));
        return Stream.concat(addressed, others.filter(this::takes)).toList();
    }

    /**
     * Whether the subscription had begun to take the event.
     *
     * @param passage one of the {@link #passages}
     * @param facts all about its id
     */
    boolean owes(Fact passage, List<Fact> facts) {
        if (config.from() == SubscriptionConfig.From.LATEST
                && Fact.first(facts, Kind.HISTORY).isPresent()) {
            return false;
        }
        // The catch-up has met every raw record that is still there, and perhaps no other.
        boolean isRetained = facts.stream().anyMatch(fact -> fact.isRaw() && fact.identity() == passage.identity());
        // An addressed record that is older than all patterns was meant for a forgotten subscription of this name.
        if (passage.kind() == Kind.ADDRESSED) {
            return enrollment.stream()
                    .flatMap(each -> each.spans().keySet().stream().flatMap(pattern -> each.spansOf(pattern).stream()))
                    .anyMatch(span -> hadBegun(span, passage.time(), isRetained));
        }
        return spansOf(passage).anyMatch(span -> hadBegun(span, passage.committed() - DECLARATION_MILLIS, isRetained));
    }

    private static boolean hadBegun(Span span, long time, boolean isRetained) {
        return span.since()
                .filter(since -> since.toEpochMilli() <= time || (span.fromEarliest() && isRetained))
                .isPresent();
    }

    private boolean takes(Fact event) {
        return enrollment.isPresent()
                ? spansOf(event).findAny().isPresent()
                : patternsOf(event).anyMatch(config.events()::contains);
    }

    /** Returns the spans that match the event, and had not ended at its commit. */
    private Stream<Span> spansOf(Fact event) {
        return enrollment.stream()
                .flatMap(each -> patternsOf(event).flatMap(pattern -> each.spansOf(pattern).stream()))
                .filter(span -> span.until()
                        .filter(until -> until.toEpochMilli() < event.committed())
                        .isEmpty());
    }

    private static Stream<String> patternsOf(Fact event) {
        return RowName.event(event.name()).name().stream()
                .flatMap(name -> RoutePattern.matching(name, event.version()).stream());
    }
}
