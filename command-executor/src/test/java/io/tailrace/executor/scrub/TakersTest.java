package io.tailrace.executor.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.executor.scrub.ScrubRequest.Delivery;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which subscriptions an event waits for before its secrets are erased. */
class TakersTest {

    private final Takers takers = new Takers(
            Map.of(
                    "invoicing", enrollment("billing", true, Optional.empty()),
                    "mailing", enrollment("mailing", false, Optional.of(CatchUp.Origin.NONE)),
                    "search", enrollment("search", true, Optional.of(CatchUp.Origin.RAW))),
            Map.of("stock", Set.of("stock.*")),
            Set.of("mailing"));

    @Test
    void renamedSubscriptionOwesItsEventsAndAForgottenOneDoesNot() {
        assertThat(owing("other.thing", false, "billing", "forgotten")).containsExactly("invoicing");
    }

    @Test
    void subscriptionThatTheRouterDidNotAddressOwesByItsPatterns() {
        assertThat(owing("sales.placed", false)).containsExactly("search");
        assertThat(owing("stock.counted", false)).containsExactly("stock");
    }

    @Test
    void subscriptionFromLatestOwesNoReceivedHistory() {
        assertThat(owing("other.thing", false, "billing", "mailing")).containsExactly("invoicing", "mailing");
        assertThat(owing("other.thing", true, "billing", "mailing")).containsExactly("invoicing");
    }

    @Test
    void subscriptionThatBeganFromLatestOwesHistoryUnlessItStillSaysSo() {
        Takers changed = new Takers(takers.enrolled(), Map.of(), Set.of());

        assertThat(changed.owing("other.thing", new Delivery(1, List.of("mailing"), true)))
                .containsExactly("mailing");
    }

    private Set<String> owing(String name, boolean isHistory, String... addresses) {
        return takers.owing(name, new Delivery(1, List.of(addresses), isHistory));
    }

    private static Enrollment enrollment(String address, boolean fromEarliest, Optional<CatchUp.Origin> catchUp) {
        List<String> patterns = List.of("sales.*");
        return new Enrollment(
                address,
                OnDeadLetter.AUTO,
                Map.of("sales.*", new Enrollment.Span(Optional.empty(), fromEarliest, Optional.empty())),
                Patterns.NONE,
                true,
                catchUp.map(origin -> new CatchUp(origin, patterns, "", List.of(), Optional.empty())));
    }
}
