package io.tailrace.proof.deployments;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.deployments.EffectLedger.Effect;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks that the ledgers find each kind of violation, and allow what a deployment may do. */
class LedgersTest {

    private static final int EVENTS = 3 * Load.KEYS;
    private static final Handler HANDLER = new Handler(1, "shop.a", Handler.Beginning.START);

    private final EffectLedger effects = new EffectLedger(List.of("shop.a"));
    private final RouteLedger routes = new RouteLedger();
    private final Findings findings = new Findings(1);

    @Test
    void handlerIsOwedOnlyTheEventsOfItsTime() {
        assertThat(check(5, 20, IntStream.range(3, 25))).isEqualTo("right");
    }

    @Test
    void eventIsSkippedIfItsKeyWentOnAndOtherwiseBlocked() {
        assertThat(check(0, EVENTS, IntStream.range(1, EVENTS - 2))).isEqualTo("NOT RIGHT: skipped 1, blocked 2");
    }

    @Test
    void effectInASecondSubscriptionIsADuplicate() {
        effects.owe(HANDLER, 0);
        effects.update(List.of(new Effect(1, "old", 0), new Effect(1, "new", 0)));
        effects.report(findings, 1);

        assertThat(effects.hasDuplicates()).isTrue();
        assertThat(findings.summary()).isEqualTo("NOT RIGHT: duplicated 1");
    }

    @Test
    void onlyAnEventThatWasSetAsideMayArriveLate() {
        effects.noteSetAside(0);

        assertThat(check(0, EVENTS, IntStream.concat(IntStream.range(2, EVENTS), IntStream.of(0, 1))))
                .isEqualTo("NOT RIGHT: orderViolations 1");
    }

    @Test
    void eventTakesARouteOfItsTime() {
        routes.noteArrival(0, 1);
        routes.allow(1);
        routes.noteArrival(1, 1);
        routes.noteArrival(2, 0);
        routes.require(1, 3);
        routes.noteArrival(3, 1);
        routes.noteArrival(4, 0);
        routes.report(findings, 6);

        // Event 0 is too early for its route, event 4 is too late, and event 5 is missing.
        assertThat(findings.summary()).isEqualTo("NOT RIGHT: misrouted 3");
    }

    private String check(int from, int until, IntStream handled) {
        effects.owe(HANDLER, from);
        effects.demand(HANDLER, until);
        effects.update(
                handled.mapToObj(event -> new Effect(1, "billing", event)).toList());
        effects.report(findings, EVENTS);
        return findings.summary();
    }
}
