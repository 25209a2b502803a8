package io.tailrace.proof.deployments;

import io.tailrace.proof.deployments.Handler.Beginning;
import io.tailrace.proof.deployments.Step.Fate;
import io.tailrace.proof.deployments.Step.Strategy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Draws the releases of a seed. Every six releases have each kind of change once. What was aborted or rolled back is
 * deployed again in one later release, so that other releases fill the minutes in which a missing handler's events wait.
 * Not thread-safe.
 */
final class Plan {

    private enum Kind {
        ADD_HANDLER,
        REMOVE_HANDLER,
        MOVE_HANDLER,
        ADD_SUBSCRIPTION,
        RENAME,
        ROUTE
    }

    /** The names that the load publishes from its start, whether a handler takes them or not. */
    final List<String> events;

    final Release first;
    final List<Step> steps = new ArrayList<>();

    private final Random random;
    private final List<Change> undone = new ArrayList<>();

    /** Subscriptions that an undone change needs as they are. */
    private final Set<String> reserved = new HashSet<>();

    /** Subscriptions with a pattern that has lost its handler. */
    private final Set<String> lacking = new HashSet<>();

    /** Events that some subscription has given up. Another that took one would wait for a stated {@code from}. */
    private final Set<String> givenUp = new HashSet<>();

    private Release current = new Release(Map.of(), 0);
    private int handlers;
    private int subscriptions;
    private int routes;

    Plan(long seed, int releases) {
        // The first draws of a plain Random are alike for neighbouring seeds.
        random = new Random(new SplittableRandom(seed).nextLong());
        events = IntStream.range(0, 4 + releases).mapToObj(i -> "shop.e" + i).toList();
        // Two subscriptions with three handlers each, which share one event.
        for (int i = 0; i < 2; i++) {
            String name = newSubscription();
            for (int event : List.of(2 * i, 2 * i + 1, 2 * i + 2)) {
                current = new Change.Add(newHandler(events.get(event), Beginning.RETAINED), name).applyTo(current);
            }
        }
        first = current;
        List<Kind> deck = new ArrayList<>();
        for (int i = 0; i < releases; i++) {
            if (deck.isEmpty()) {
                // These two come first, because their events may have to wait for two minutes.
                deck.addAll(shuffled(Stream.of(Kind.ADD_HANDLER, Kind.REMOVE_HANDLER)));
                deck.addAll(shuffled(Stream.of(Kind.MOVE_HANDLER, Kind.ADD_SUBSCRIPTION, Kind.RENAME, Kind.ROUTE)));
            }
            Kind kind = deck.removeFirst();
            Optional<? extends Change> change = draw(kind);
            if (change.isEmpty()) {
                deployAgain();
                change = draw(kind);
            }
            add(change.isPresent() ? change.get() : new Change.Route(++routes));
        }
        deployAgain();
    }

    /** Returns the number of topics that the releases route to. */
    int topics() {
        return routes + 1;
    }

    private Optional<? extends Change> draw(Kind kind) {
        List<String> free = shuffled(current.subscriptions().stream().filter(name -> !reserved.contains(name)));
        if (kind == Kind.ADD_HANDLER || kind == Kind.REMOVE_HANDLER) {
            // This leaves the other subscriptions to the other changes.
            free.sort(Comparator.comparing(name -> !lacking.contains(name)));
        }
        // A subscription keeps a handler, because one without any is a removed subscription.
        Optional<Handler> spare = free.stream()
                .filter(name -> current.handlersOf(name).size() > 1)
                .flatMap(name -> shuffled(current.handlersOf(name).stream()).stream())
                .filter(handler -> !givenUp.contains(handler.event()))
                .findFirst();
        return switch (kind) {
            case ADD_HANDLER ->
                free.stream()
                        .findFirst()
                        .flatMap(name -> handlerFor(name, Beginning.START).map(added -> new Change.Add(added, name)));
            case REMOVE_HANDLER -> spare.map(handler -> new Change.Remove(handler, current.subscriptionOf(handler)));
            case MOVE_HANDLER ->
                spare.map(handler -> new Change.Move(
                        handler,
                        current.subscriptionOf(handler),
                        free.stream()
                                .filter(name -> !current.handles(name, handler.event()) && random.nextBoolean())
                                .findFirst()
                                .orElseGet(this::newSubscription)));
            case ADD_SUBSCRIPTION -> {
                String name = newSubscription();
                yield handlerFor(name, Beginning.RETAINED).map(added -> new Change.Add(added, name));
            }
            case RENAME ->
                free.stream()
                        .filter(name -> !lacking.contains(name))
                        .findFirst()
                        .map(name -> new Change.Rename(
                                name,
                                newSubscription(),
                                random.nextBoolean()
                                        ? handlerFor(name, Beginning.RENAME).stream()
                                                .toList()
                                        : List.of()));
            case ROUTE -> Optional.of(new Change.Route(++routes));
        };
    }

    private void add(Change change) {
        Fate fate = pick(
                switch (change) {
                    case Change.Add add
                    when add.handler().beginning() == Beginning.START ->
                        List.of(
                                Fate.KEPT,
                                Fate.ABORTED,
                                Fate.ABORTED,
                                Fate.ROLLED_BACK,
                                Fate.ROLLED_BACK,
                                Fate.WITHDRAWN);
                    // The old name can never run again, so a rename has no rollback.
                    case Change.Rename _ -> List.of(Fate.KEPT, Fate.KEPT, Fate.ABORTED);
                    case Change.Add _, Change.Remove _, Change.Move _, Change.Route _ ->
                        List.of(Fate.KEPT, Fate.KEPT, Fate.ABORTED, Fate.ROLLED_BACK);
                });
        steps.add(new Step(List.of(change), pick(List.of(Strategy.values())), fate));
        switch (change) {
            case Change.Add add -> {
                if (fate != Fate.KEPT) {
                    givenUp.add(add.handler().event());
                    lacking.add(add.subscription());
                }
            }
            case Change.Remove remove -> {
                givenUp.add(remove.handler().event());
                lacking.add(remove.subscription());
            }
            case Change.Move move -> {
                givenUp.add(move.handler().event());
                if (fate != Fate.KEPT) {
                    reserved.addAll(List.of(move.from(), move.to()));
                }
            }
            case Change.Rename rename -> {
                if (fate != Fate.KEPT) {
                    reserved.add(rename.from());
                    rename.gained().forEach(handler -> givenUp.add(handler.event()));
                }
            }
            case Change.Route _ -> {}
        }
        if (fate == Fate.KEPT) {
            current = change.applyTo(current);
        } else if (fate != Fate.WITHDRAWN && !(change instanceof Change.Remove)) {
            // A second attempt at a removal would only cost another two minutes.
            undone.add(change);
        }
    }

    private void deployAgain() {
        Step step = new Step(List.copyOf(undone), pick(List.of(Strategy.values())), Fate.DEPLOYED_AGAIN);
        steps.add(step);
        current = step.applyTo(current);
        undone.clear();
        reserved.clear();
        lacking.clear();
    }

    private Optional<Handler> handlerFor(String subscription, Beginning beginning) {
        return shuffled(events.stream()).stream()
                .filter(event -> !givenUp.contains(event) && !current.handles(subscription, event))
                .findFirst()
                .map(event -> newHandler(event, beginning));
    }

    private Handler newHandler(String event, Beginning beginning) {
        return new Handler(++handlers, event, beginning);
    }

    private String newSubscription() {
        return "sub" + ++subscriptions;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private <T> List<T> shuffled(Stream<T> items) {
        List<T> all = new ArrayList<>(items.toList());
        Collections.shuffle(all, random);
        return all;
    }
}
