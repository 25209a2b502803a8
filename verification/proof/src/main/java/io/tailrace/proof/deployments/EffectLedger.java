package io.tailrace.proof.deployments;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Knows which events each handler is owed, and compares that with the handlers' effects. Not thread-safe. */
final class EffectLedger {

    /** One run of a handler that has committed. */
    record Effect(int handler, String subscription, int event) {}

    private static final class Account {
        final BitSet handled = new BitSet();

        /** The first event that is owed. Earlier ones may arrive, at most once. */
        int from = Integer.MAX_VALUE;

        /** The events below this number were awaited while the handler was deployed. */
        int until;
    }

    private final List<String> names;
    private final Map<Handler, Account> accounts = new LinkedHashMap<>();
    private final Map<Integer, Handler> byId = new HashMap<>();
    private final Set<Handler> moved = new HashSet<>();
    private final BitSet setAside = new BitSet();
    private List<Effect> effects = List.of();

    EffectLedger(List<String> names) {
        this.names = names;
    }

    /** Notes that a handler is owed all events from this one on, unless it is owed earlier ones already. */
    void owe(Handler handler, int from) {
        byId.put(handler.id(), handler);
        Account account = accounts.computeIfAbsent(handler, _ -> new Account());
        account.from = Math.min(account.from, from);
    }

    /** Notes that a handler's time lasts at least until this event. */
    void demand(Handler handler, int until) {
        account(handler).until = until;
    }

    /** Notes that a handler changes its subscription, so that its events have no order with those of other handlers. */
    void noteMove(Handler handler) {
        moved.add(handler);
    }

    /** Notes that an event was a dead letter, and so may arrive late. */
    void noteSetAside(int event) {
        setAside.set(event);
    }

    /** @param all every effect so far, in the order of the runs */
    void update(List<Effect> all) {
        effects = all;
        all.forEach(effect -> account(handlerOf(effect)).handled.set(effect.event()));
    }

    boolean hasCaughtUp(Handler handler, int until) {
        return unhandled(handler, until).findAny().isEmpty();
    }

    boolean hasDuplicates() {
        return effects.stream()
                        .map(effect -> List.of(effect.handler(), effect.event()))
                        .distinct()
                        .count()
                < effects.size();
    }

    /** @param published the number of all events */
    void report(Findings findings, int published) {
        findings.count("effects", effects.size());
        findings.count("setAside", setAside.cardinality());
        Set<List<Integer>> seen = new HashSet<>();
        // The latest event of each key, for each handler and for each subscription.
        Map<String, Integer> latest = new HashMap<>();
        for (Effect effect : effects) {
            Handler handler = handlerOf(effect);
            String text = "event %d in %s of %s".formatted(effect.event(), handler, effect.subscription());
            if (!seen.add(List.of(effect.handler(), effect.event()))) {
                findings.violation(Findings.Violation.DUPLICATED, text);
            } else if (!setAside.get(effect.event())) {
                List<String> lanes = new ArrayList<>(List.of(lane(handler, effect.event())));
                if (!moved.contains(handler)) {
                    lanes.add(lane(effect.subscription(), effect.event()));
                }
                int newest = 0;
                for (String lane : lanes) {
                    newest = Math.max(newest, latest.getOrDefault(lane, 0));
                    latest.merge(lane, effect.event(), Math::max);
                }
                if (newest > effect.event()) {
                    findings.violation(Findings.Violation.ORDER_VIOLATIONS, text + " ran after event " + newest);
                }
            }
        }
        accounts.forEach((handler, account) -> unhandled(handler, published).forEach(event -> {
            String text = "event %d in %s".formatted(event, handler);
            if (latest.getOrDefault(lane(handler, event), 0) > event) {
                findings.violation(Findings.Violation.SKIPPED, text);
            } else if (event < account.until) {
                findings.violation(Findings.Violation.BLOCKED, text);
            }
        }));
    }

    private IntStream unhandled(Handler handler, int until) {
        Account account = account(handler);
        return IntStream.range(account.from, until)
                .filter(event ->
                        !account.handled.get(event) && Load.nameOf(event, names).equals(handler.event()));
    }

    private static String lane(Object owner, int event) {
        return owner + "/" + Load.keyOf(event);
    }

    private Handler handlerOf(Effect effect) {
        return requireNonNull(byId.get(effect.handler()));
    }

    private Account account(Handler handler) {
        return requireNonNull(accounts.get(handler));
    }
}
