package io.tailrace.executor.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.pattern.Release;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.postgres.Commits;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the patterns of this executor, or records why they wait. It never ends one. One thread only, except for {@link
 * #runnable}.
 */
final class DeclaredPatterns {

    private static final Logger LOG = LoggerFactory.getLogger(DeclaredPatterns.class);

    /** The two tables at one moment. */
    record Stored(Map<String, Patterns> histories, List<PatternWait> waits) {

        Patterns of(String subscription) {
            return histories.getOrDefault(subscription, Patterns.NONE);
        }

        Optional<PatternWait> unfinishedMove(String subscription) {
            return waits.stream().filter(wait -> wait.holdsUp(subscription)).findFirst();
        }
    }

    /** @param waits of this executor's patterns */
    record Declared(Enrollment enrollment, List<PatternWait> waits) {}

    private final Release release;
    private final SubscriptionConfig subscription;
    private final String name;
    private final EnrollmentLock lock;
    private final FormerNames formerNames;
    private final Instant startedAt;
    private final PatternTable table;
    private boolean hasDeclaredPolicy;
    private volatile List<String> runnable;

    DeclaredPatterns(
            Release release,
            SubscriptionConfig subscription,
            EnrollmentLock lock,
            FormerNames formerNames,
            Instant startedAt) {
        this.release = release;
        this.subscription = subscription;
        this.name = subscription.name();
        this.lock = lock;
        this.formerNames = formerNames;
        this.startedAt = startedAt;
        this.table = new PatternTable(release.config().source().tables());
        this.runnable = subscription.events();
    }

    /** Returns the patterns whose events this executor may run. */
    List<String> runnable() {
        return runnable;
    }

    /** A move stores its changes together with its mark, so the mark is read last. */
    Stored read() throws SQLException {
        try (Connection connection = lock.pool().get().getConnection()) {
            Stored stored = new Stored(table.readAll(connection), table.waits(connection));
            connection.rollback();
            return stored;
        }
    }

    /**
     * Records and returns why a subscription that has never run must not begin.
     *
     * @param others the histories of the subscriptions that have run
     */
    List<PatternWait> obstaclesToBeginning(Stored stored, Map<String, Patterns> others) throws SQLException {
        Release.Plan plan = release.plan(name, others, stored.waits(), startedAt);
        store(new Release.Plan(Map.of(), plan.waits()), stored, List.of());
        return plan.waits();
    }

    /** Merges the enrollment with the table, and opens each pattern of this executor that need not wait. */
    Declared declare(Enrollment known) throws SQLException {
        Stored stored = read();
        Enrollment enrollment = known;
        if (!hasDeclaredPolicy || !known.history().equals(stored.of(name)) || !isMerged(known)) {
            enrollment = lock.change(
                    known, current -> hasDeclaredPolicy ? current : current.with(subscription.onDeadLetter()));
            hasDeclaredPolicy = true;
            stored = read();
        }
        Optional<PatternWait> move = stored.unfinishedMove(name);
        if (move.isPresent()) {
            return new Declared(enrollment, List.of(move.get()));
        }
        Release.Plan plan = plan(enrollment, stored);
        store(plan, stored, enrollment.openPatterns());
        if (!plan.opens().isEmpty()) {
            LOG.info(
                    "A subscription has new patterns, which begin with the next event: subscription={} patterns={}",
                    name,
                    plan.opens().keySet());
            enrollment = lock.change(enrollment, current -> current);
        }
        runnable = runnable(enrollment, plan.waits());
        return new Declared(enrollment, plan.waits());
    }

    private static boolean isMerged(Enrollment enrollment) {
        return enrollment.equals(enrollment.merged(Patterns.NONE, List.of()));
    }

    private Release.Plan plan(Enrollment enrollment, Stored stored) {
        if (enrollment.openPatterns().containsAll(subscription.events())) {
            return new Release.Plan(Map.of(), List.of());
        }
        Map<String, Patterns> known = new TreeMap<>(formerNames.others(stored.histories(), List.of()));
        known.put(name, enrollment.patterns());
        return release.plan(name, known, stored.waits(), startedAt);
    }

    /** A wildcard that waits still handles the events of the narrower patterns that are open. */
    private List<String> runnable(Enrollment enrollment, List<PatternWait> waits) {
        List<String> waiting = waits.stream().map(PatternWait::pattern).toList();
        return Stream.concat(
                        subscription.events().stream().filter(pattern -> !waiting.contains(pattern)),
                        enrollment.openPatterns().stream()
                                .filter(pattern -> RoutePattern.covers(subscription.events(), List.of(pattern))))
                .distinct()
                .toList();
    }

    /** The waits of a pattern that this executor lacks are another release's, and stay until the pattern is open. */
    private void store(Release.Plan plan, Stored stored, List<String> open) throws SQLException {
        List<PatternWait> recorded = stored.waits().stream()
                .filter(wait -> wait.subscription().equals(name) && wait.kind() != PatternWait.Kind.MOVING)
                .toList();
        List<PatternWait> outdated = recorded.stream()
                .filter(wait -> subscription.events().contains(wait.pattern()) || open.contains(wait.pattern()))
                .filter(wait -> plan.waits().stream().noneMatch(wait::hasSameCause))
                .toList();
        List<PatternWait> added = plan.waits().stream()
                .filter(wait -> recorded.stream().noneMatch(wait::hasSameCause))
                .toList();
        if (plan.opens().isEmpty() && outdated.isEmpty() && added.isEmpty()) {
            return;
        }
        try (Connection connection = lock.pool().get().getConnection()) {
            table.open(connection, name, plan.opens(), lock.beside());
            for (PatternWait wait : outdated) {
                table.deleteWait(connection, wait);
            }
            for (PatternWait wait : added) {
                table.addWait(connection, wait);
            }
            Commits.commit(connection);
        }
    }
}
