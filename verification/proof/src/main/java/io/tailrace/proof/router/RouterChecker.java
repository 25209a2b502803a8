package io.tailrace.proof.router;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.delivery.ObservedDelivery;
import io.tailrace.proof.delivery.ViolationExamples;
import io.tailrace.proof.router.RouterFindings.Coverage;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares the records read during the router's crash test with the tables. Checks events at their destinations, legacy
 * copies, audit copies, due commands and command effects.
 */
final class RouterChecker {

    private final RouterTablesSnapshot tables;
    private final List<RouterOutputRecord> observed;
    private final Topics topics;
    private final RouterProofNames names;

    RouterChecker(RouterTablesSnapshot tables, List<RouterOutputRecord> observed, Topics topics) {
        this.tables = tables;
        this.observed = observed;
        this.topics = topics;
        this.names = new RouterProofNames(topics);
    }

    /** Checks the events at their destinations. */
    DeliveryFindings checkEvents(Collection<String> replayed) {
        return checkEvents("event", replayed, topic -> names.isDestination(topic) && !topic.equals(topics.commands()));
    }

    /** Checks that exactly the delivered events have an audit copy. */
    DeliveryFindings checkAuditCopies(Collection<String> replayed) {
        return checkEvents("audit copy", replayed, names::isAudit);
    }

    /** Checks that exactly the delivered events with a legacy route are in the legacy topic. */
    DeliveryFindings checkLegacyCopies(Collection<String> replayed) {
        return checkEvents(
                "legacy copy", replayed, event -> event.name().equals(RouterProofNames.SMALL), names::isLegacy);
    }

    private DeliveryFindings checkEvents(String name, Collection<String> replayed, Predicate<String> topicFilter) {
        return checkEvents(name, replayed, _ -> true, topicFilter);
    }

    private DeliveryFindings checkEvents(
            String name,
            Collection<String> replayed,
            Predicate<RouterTablesSnapshot.Event> eventFilter,
            Predicate<String> topicFilter) {
        DeliveryChecker history = new DeliveryChecker(name);
        // Dead letters and replays of excluded events are ignored.
        Set<String> excluded = new HashSet<>();
        for (RouterTablesSnapshot.Event event : tables.events()) {
            if (eventFilter.test(event)) {
                history.addCommitted(event.row());
            } else {
                excluded.add(event.id());
            }
        }
        for (RouterOutputRecord each : observed) {
            if (topicFilter.test(each.topic())) {
                history.addDelivery(toDelivery(each));
            } else if (each.topic().equals(topics.deadLetters(Topics.EVENTS))
                    && each.hasValue()
                    && !excluded.contains(each.id())) {
                history.addDeadLetter(each.id());
            }
        }
        replayed.stream().filter(id -> !excluded.contains(id)).forEach(history::addReplay);
        return history.findings();
    }

    /** Checks that each due command was dispatched once. An early dispatch counts as an order violation. */
    DeliveryFindings checkDispatches(Clock clock) {
        DeliveryChecker history = new DeliveryChecker("due command");
        Map<String, Long> runAt = new HashMap<>();
        tables.commands().forEach(command -> {
            history.addCommitted(command.row());
            runAt.put(command.id(), command.runAt());
        });
        long epochOffsetNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis()) - System.nanoTime();
        List<String> early = new ArrayList<>();
        for (RouterOutputRecord each : observed) {
            if (!each.topic().equals(topics.commands())) {
                continue;
            }
            history.addDelivery(toDelivery(each));
            long at = TimeUnit.NANOSECONDS.toMillis(each.readNanos() + epochOffsetNanos);
            if (at < runAt.getOrDefault(each.id(), 0L)) {
                early.add("due command, early: %s".formatted(each));
            }
        }
        return history.findings()
                .plus(new DeliveryFindings(0, 0, 0, 0, 0, 0, early.size(), ViolationExamples.first(early)));
    }

    /**
     * Checks the effects of commands against the order of the command topic.
     *
     * @param effects command ids in the order of their effects
     */
    DeliveryFindings checkEffects(List<String> effects, Collection<String> replayed) {
        DeliveryChecker history = new DeliveryChecker("command");
        tables.commands().forEach(command -> history.addCommitted(command.row()));
        Map<String, Place> places = new HashMap<>();
        for (RouterOutputRecord each : observed) {
            if (each.topic().equals(topics.commands())) {
                places.putIfAbsent(each.id(), new Place(0, each.offset()));
            } else if (each.topic().equals(topics.deadLetters(Topics.COMMANDS)) && each.hasValue()) {
                history.addDeadLetter(each.id());
            }
        }
        replayed.forEach(history::addReplay);
        history.addEffects(effects, places);
        return history.findings();
    }

    /**
     * Counts the situations that the run must have covered.
     *
     * @param effects the ids of completed commands
     * @param unfinished descriptions of incomplete replays
     */
    Coverage coverage(List<String> effects, List<String> unfinished) {
        Set<String> done = Set.copyOf(effects);
        Set<String> waited = tables.events().stream()
                .filter(event -> event.name().equals(RouterProofNames.DELETED)
                        && !String.valueOf(event.key()).startsWith(RouterProofNames.BEFORE_OUTAGE))
                .map(RouterTablesSnapshot.Event::id)
                .collect(Collectors.toSet());
        return new Coverage(
                observed.stream()
                        .filter(each -> names.isDestination(each.topic()) && each.late())
                        .count(),
                tables.commands().stream()
                        .filter(command -> command.fails() > 0 && done.contains(command.id()))
                        .count(),
                observed.stream()
                        .filter(each -> names.isDestination(each.topic()) && waited.contains(each.id()))
                        .count(),
                observed.stream().filter(each -> names.isLegacy(each.topic())).count(),
                unfinished);
    }

    /**
     * Returns, by row id, the attempts used beyond the planned failures. An outage must not cost an attempt.
     *
     * @param excused rows that may use one extra attempt
     */
    Map<String, Integer> unexpectedAttempts(Set<String> excused) {
        Map<String, Integer> allowedById = new HashMap<>();
        tables.events()
                .forEach(event ->
                        allowedById.put(event.id(), event.expectedFailures() + (excused.contains(event.id()) ? 1 : 0)));
        Map<String, Integer> unexpectedAttempts = new HashMap<>();
        tables.commands().stream()
                .filter(command -> command.attempts() > command.fails())
                .forEach(command -> unexpectedAttempts.put(command.id(), command.attempts() - command.fails()));
        for (RouterOutputRecord each : observed) {
            boolean isWaiting = each.kind().filter(RecordKind.WAITING::equals).isPresent();
            boolean isDeadLetter = each.topic().equals(topics.deadLetters(Topics.EVENTS)) && each.hasValue();
            int allowed = allowedById.getOrDefault(each.id(), 0);
            // A healthy row that became a dead letter counts as at least one attempt, regardless of its header.
            int used = isDeadLetter && allowed == 0 ? Math.max(1, each.attempt()) : each.attempt();
            if ((isWaiting || isDeadLetter) && used > allowed) {
                unexpectedAttempts.merge(each.id(), used - allowed, Math::max);
            }
        }
        return unexpectedAttempts;
    }

    private static ObservedDelivery toDelivery(RouterOutputRecord observed) {
        return new ObservedDelivery(
                observed.id(), observed.topic(), observed.seq(), observed.replayId(), observed.late());
    }
}
