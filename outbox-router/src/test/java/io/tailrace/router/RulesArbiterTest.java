package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.topic.RecordedRules.Entries;
import io.tailrace.kafka.topic.RecordedRules.RouterFile;
import io.tailrace.kafka.topic.RouterRules;
import io.tailrace.router.RulesArbiter.Case;
import io.tailrace.router.RulesArbiter.Support;
import io.tailrace.router.RulesArbiter.Verdict;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Visits the cases of one router, whose file has the source {@code shop}. */
class RulesArbiterTest {
    private static final String ID = "own";
    private static final Instant LONG_AGO = Instant.EPOCH;

    private final Map<String, RouterFile> files = new HashMap<>();
    private final Map<String, String> displaced = new HashMap<>();
    private final Set<String> members = new HashSet<>(Set.of(ID));
    private final RulesArbiter arbiter = new RulesArbiter(ID);
    private RouterRules current = rules("v1", "shop");
    private List<String> order = digests("v1");
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");

    @Test
    void laterDeploymentReturnsOnlyAsAMemberOrStandby() {
        order = digests("v1", "v2");
        runs("blue", "v1", "shop");
        members.remove(ID);
        arbiter.onStartOrReload(false);
        assertThat(decide("v2")).isEqualTo(follows(Support.MEMBER));
        assertThat(arbiter.decide(rules("v2", "shop"), entries(), members, true, now))
                .isEqualTo(replaces(Case.RETURN));

        members.add(ID);
        assertThat(decide("v2")).isEqualTo(replaces(Case.RETURN));
    }

    @Test
    void earlierDeploymentDoesNotReturnAfterTwoTimeouts() {
        order = digests("v1", "v2", "v3");
        current = rules("v2", "shop");
        runs("green", "v2", "shop");
        arbiter.onStartOrReload(true);

        assertThat(decide("v1")).isEqualTo(follows(Support.MEMBER));
        assertThat(decideAMinuteLater("v1")).isEqualTo(follows(Support.MEMBER));
    }

    @Test
    void rollbackMovesItsRulesUpButATimeoutDoesNot() {
        order = digests("v1", "v2");
        current = rules("v2", "shop");
        arbiter.onStartOrReload(false);
        assertThat(decide("v1")).isEqualTo(follows(Support.NONE));
        assertThat(decideAMinuteLater("v1")).isEqualTo(replaces(Case.TIMEOUT));
        arbiter.onStartOrReload(true);
        assertThat(decide("v1")).isEqualTo(replaces(Case.ROLLBACK));

        assertThat(Case.ROLLBACK.orderAfter(entries(), rules("v1"))).isEqualTo(digests("v2", "v1"));
        assertThat(Case.TIMEOUT.orderAfter(entries(), rules("v1"))).isEqualTo(digests("v1", "v2"));
        assertThat(Case.TIMEOUT.orderAfter(entries(), rules("v0"))).isEqualTo(digests("v0", "v1", "v2"));
    }

    @Test
    void rulesThatTheLastReleaseRecordedComeBeforeTheCurrentOnes() {
        Entries stored =
                new Entries(Optional.of(rules("v2")), Set.copyOf(digests("v1", "v2")), List.of(), files, displaced);

        assertThat(stored.orderEndingWith(rules("v2"))).isEqualTo(digests("v1", "v2"));
    }

    @Test
    void serviceThatGainsASourceDeploysAtOnce() {
        runs("old", "v1", "shop");
        arbiter.onStartOrReload(true);

        assertThat(arbiter.decide(rules("v2", "shop", "books"), entries(), members, false, now))
                .isEqualTo(replaces(Case.DEPLOYMENT));
    }

    @Test
    void waitOutlastsTheOtherServicesRouterUntilThatServiceAgrees() {
        current = rules("v1", "shop", "billing");
        runs("other", "v1", "billing");
        arbiter.onStartOrReload(true);
        assertThat(decide("v2")).isEqualTo(follows(Support.MEMBER, "billing"));

        members.remove("other");
        assertThat(decide("v2")).isEqualTo(follows(Support.NONE, "billing"));
        assertThat(decideAMinuteLater("v2")).isEqualTo(follows(Support.NONE, "billing"));
        runs("other", "v3", "billing");
        assertThat(decide("v2")).isEqualTo(follows(Support.NONE, "billing"));

        runs("other", "v1", "billing");
        runs("canary", "v2", "billing");
        assertThat(decide("v2")).isEqualTo(replaces(Case.DEPLOYMENT));
    }

    @Test
    void secondAttemptWaitsForAServiceThatJoinedMeanwhile() {
        order = digests("v1", "v2");
        current = rules("v1", "shop", "billing");
        runs("other", "v1", "billing");
        arbiter.onStartOrReload(true);

        assertThat(decide("v2")).isEqualTo(follows(Support.MEMBER, "billing"));
    }

    @Test
    void stoppedRouterOfAnotherServiceGetsTheTimeOfARestart() {
        current = rules("v1", "shop", "billing");
        runs("other", "v1", "billing");
        members.remove("other");
        arbiter.onStartOrReload(true);

        assertThat(decide("v2")).isEqualTo(follows(Support.NONE, "billing"));
        assertThat(decideAMinuteLater("v2")).isEqualTo(new Verdict.Replace(Case.DEPLOYMENT, List.of("billing")));
    }

    @Test
    void serviceReclaimsOnlyTheRulesThatItLost() {
        order = digests("v1", "v2");
        current = rules("v2", "shop", "billing");
        runs("other", "v2", "billing");
        displaced.put("shop", rules("v1").digest());
        arbiter.onStartOrReload(true);

        assertThat(decide("v3")).isEqualTo(follows(Support.MEMBER, "billing"));
        assertThat(decide("v1")).isEqualTo(replaces(Case.RECLAIM));
    }

    @Test
    void routerOfTheLastReleaseMayHaveAnyRecordedSource() {
        runs("old", "v1");
        arbiter.onStartOrReload(true);
        assertThat(decide("v2")).isEqualTo(replaces(Case.DEPLOYMENT));

        current = rules("v1", "shop", "books");
        assertThat(decide("v2")).isEqualTo(follows(Support.MEMBER, "books"));
        runs("old", "v1", "shop");
        assertThat(decide("v2")).isEqualTo(replaces(Case.DEPLOYMENT));
    }

    private void runs(String id, String file, String... sources) {
        files.put(id, new RouterFile(rules(file).digest(), LONG_AGO, List.of(sources)));
        members.add(id);
    }

    private Verdict decide(String file) {
        return arbiter.decide(rules(file, "shop"), entries(), members, false, now);
    }

    private Verdict decideAMinuteLater(String file) {
        now = now.plusSeconds(60);
        return decide(file);
    }

    private Entries entries() {
        return new Entries(Optional.of(current), Set.copyOf(order), order, files, displaced);
    }

    private static Verdict follows(Support support, String... awaited) {
        return new Verdict.Follow(support, List.of(awaited));
    }

    private static Verdict replaces(Case reason) {
        return new Verdict.Replace(reason, List.of());
    }

    private static List<String> digests(String... files) {
        return Stream.of(files).map(file -> rules(file).digest()).toList();
    }

    private static RouterRules rules(String file, String... sources) {
        RoutesConfig routes = new RoutesConfig(
                RoutesConfig.Default.NONE,
                true,
                OnDeadLetter.CONTINUE,
                List.of(new RoutesConfig.Rule("sales.*", file)));
        return new RouterRules(routes, TestRouters.RETRY, "contracts", List.of(sources));
    }
}
