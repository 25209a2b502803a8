package io.tailrace.proof.router;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.proof.history.Delivery;
import io.tailrace.proof.history.Examples;
import io.tailrace.proof.history.Findings;
import io.tailrace.proof.history.History;
import io.tailrace.proof.router.RouterResult.Evidence;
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
final class Judge {

    private final Stored stored;
    private final List<Sighting> seen;
    private final Topics topics;
    private final Names names;

    Judge(Stored stored, List<Sighting> seen, Topics topics) {
        this.stored = stored;
        this.seen = seen;
        this.topics = topics;
        this.names = new Names(topics);
    }

    /** Checks the events at their destinations. */
    Findings events(Collection<String> replayed) {
        return events("event", replayed, topic -> names.isDestination(topic) && !topic.equals(topics.commands()));
    }

    /** Checks that exactly the delivered events have an audit copy. */
    Findings audit(Collection<String> replayed) {
        return events("audit copy", replayed, names::isAudit);
    }

    /** Checks that exactly the delivered events with a legacy route are in the legacy topic. */
    Findings legacy(Collection<String> replayed) {
        return events("legacy copy", replayed, event -> event.name().equals(Names.SMALL), names::isLegacy);
    }

    private Findings events(String name, Collection<String> replayed, Predicate<String> belongs) {
        return events(name, replayed, any -> true, belongs);
    }

    private Findings events(
            String name, Collection<String> replayed, Predicate<Stored.Event> isOne, Predicate<String> belongs) {
        History history = new History(name);
        // Dead letters and replays of excluded events are ignored.
        Set<String> others = new HashSet<>();
        for (Stored.Event event : stored.events()) {
            if (isOne.test(event)) {
                history.committed(event.row());
            } else {
                others.add(event.id());
            }
        }
        for (Sighting each : seen) {
            if (belongs.test(each.topic())) {
                history.delivered(delivery(each));
            } else if (each.topic().equals(topics.deadLetters(Topics.EVENTS))
                    && each.hasValue()
                    && !others.contains(each.id())) {
                history.deadLettered(each.id());
            }
        }
        replayed.stream().filter(id -> !others.contains(id)).forEach(history::replayed);
        return history.findings();
    }

    /** Checks that each due command was dispatched once. An early dispatch counts as an order violation. */
    Findings due(Clock clock) {
        History history = new History("due command");
        Map<String, Long> runAt = new HashMap<>();
        stored.commands().forEach(command -> {
            history.committed(command.row());
            runAt.put(command.id(), command.runAt());
        });
        long sinceNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis()) - System.nanoTime();
        List<String> early = new ArrayList<>();
        for (Sighting each : seen) {
            if (!each.topic().equals(topics.commands())) {
                continue;
            }
            history.delivered(delivery(each));
            long at = TimeUnit.NANOSECONDS.toMillis(each.atNanos() + sinceNanos);
            if (at < runAt.getOrDefault(each.id(), 0L)) {
                early.add("due command, early: %s".formatted(each));
            }
        }
        return history.findings().and(new Findings(0, 0, 0, 0, 0, 0, early.size(), Examples.first(early)));
    }

    /**
     * Checks the effects of commands against the order of the command topic.
     *
     * @param effects command ids in the order of their effects
     */
    Findings commands(List<String> effects, Collection<String> replayed) {
        History history = new History("command");
        stored.commands().forEach(command -> history.committed(command.row()));
        Map<String, Place> places = new HashMap<>();
        for (Sighting each : seen) {
            if (each.topic().equals(topics.commands())) {
                places.putIfAbsent(each.id(), new Place(0, each.offset()));
            } else if (each.topic().equals(topics.deadLetters(Topics.COMMANDS)) && each.hasValue()) {
                history.deadLettered(each.id());
            }
        }
        replayed.forEach(history::replayed);
        history.effects(effects, places);
        return history.findings();
    }

    /**
     * Counts the situations that the run must have covered.
     *
     * @param effects the ids of completed commands
     * @param unfinished descriptions of incomplete replays
     */
    Evidence evidence(List<String> effects, List<String> unfinished) {
        Set<String> done = Set.copyOf(effects);
        Set<String> waited = stored.events().stream()
                .filter(event -> event.name().equals(Names.AWAY)
                        && !String.valueOf(event.key()).startsWith(Names.BEFORE_OUTAGE))
                .map(Stored.Event::id)
                .collect(Collectors.toSet());
        return new Evidence(
                seen.stream()
                        .filter(each -> names.isDestination(each.topic()) && each.late())
                        .count(),
                stored.commands().stream()
                        .filter(command -> command.fails() > 0 && done.contains(command.id()))
                        .count(),
                seen.stream()
                        .filter(each -> names.isDestination(each.topic()) && waited.contains(each.id()))
                        .count(),
                seen.stream().filter(each -> names.isLegacy(each.topic())).count(),
                unfinished);
    }

    /**
     * Returns, by row id, the attempts used beyond the planned failures. An outage must not cost an attempt.
     *
     * @param excused rows that may use one extra attempt
     */
    Map<String, Integer> burned(Set<String> excused) {
        Map<String, Integer> own = new HashMap<>();
        stored.events()
                .forEach(event ->
                        own.put(event.id(), event.failuresOfItsOwn() + (excused.contains(event.id()) ? 1 : 0)));
        Map<String, Integer> burned = new HashMap<>();
        stored.commands().stream()
                .filter(command -> command.attempts() > command.fails())
                .forEach(command -> burned.put(command.id(), command.attempts() - command.fails()));
        for (Sighting each : seen) {
            boolean isNote = each.kind().filter(Kind.WAITING::equals).isPresent();
            boolean isLetter = each.topic().equals(topics.deadLetters(Topics.EVENTS)) && each.hasValue();
            int allowed = own.getOrDefault(each.id(), 0);
            // A healthy row that became a dead letter counts as at least one attempt, regardless of its header.
            int used = isLetter && allowed == 0 ? Math.max(1, each.attempt()) : each.attempt();
            if ((isNote || isLetter) && used > allowed) {
                burned.merge(each.id(), used - allowed, Math::max);
            }
        }
        return burned;
    }

    private static Delivery delivery(Sighting seen) {
        return new Delivery(seen.id(), seen.topic(), seen.seq(), seen.replay(), seen.late());
    }
}
