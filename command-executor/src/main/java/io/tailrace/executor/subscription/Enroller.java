package io.tailrace.executor.subscription;

import io.tailrace.contract.Health;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.pattern.Release;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.RouterConfirmation;
import io.tailrace.postgres.SubscriptionStartTable.Start;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;

/**
 * Brings a subscription's enrollment up to date with this executor, and has the routers confirm it. One thread only, except
 * for {@link #runnablePatterns}.
 */
public final class Enroller {

    /** How far the enrollment has come. */
    public sealed interface Outcome {

        /** The subscription must not read. It is ready if a rolling update has to finish before an operator can act. */
        record Held(Health health) implements Outcome {}

        /**
         * The subscription knows what to read.
         *
         * @param waits of the patterns that it does not take yet
         * @param isSettled false while a step is left, so that the next review comes soon
         */
        record Enrolled(Enrollment enrollment, List<PatternWait> waits, boolean isSettled) implements Outcome {}
    }

    private final SubscriptionConfig subscription;
    private final Clock clock;
    private final StoredStart storedStart;
    private final FormerNames formerNames;
    private final EnrollmentLock lock;
    private final DeclaredPatterns patterns;
    private final RouterConfirmation routers;
    private final Instant startedAt;

    /** The executor's start returns by then, and the application may publish events of a new subscription. */
    private final Instant latestBeginning;

    /** @param startTime how long the executor's start waits for Kafka */
    public Enroller(
            Release release,
            SubscriptionConfig subscription,
            Supplier<DataSource> pool,
            StopSignal stop,
            Clock clock,
            Instant startedAt,
            Duration startTime) {
        TailraceConfig config = release.config();
        this.subscription = subscription;
        this.clock = clock;
        this.startedAt = startedAt;
        this.latestBeginning = startedAt.plus(startTime);
        this.storedStart = new StoredStart(config, subscription, pool, clock);
        this.formerNames = new FormerNames(config, subscription.name());
        this.lock = new EnrollmentLock(config, subscription.name(), release.beside(subscription.name()), pool);
        this.patterns = new DeclaredPatterns(release, subscription, lock, formerNames, startedAt);
        this.routers = new RouterConfirmation(config, stop);
    }

    /** Returns the patterns whose events this executor may run. It lacks those that wait, or were moved away. */
    public List<String> runnablePatterns() {
        return patterns.runnable();
    }

    public EnrollmentLock lock() {
        return lock;
    }

    /** Returns why a rename holds the subscription. Call it before the first {@link #review}, and before each later try. */
    public Optional<Health> awaitRename() {
        return formerNames.awaitRename();
    }

    /** @param isFirst whether the subscription has yet to read in this executor */
    public Outcome review(Admin admin, Beginning beginning, boolean isFirst) throws SQLException {
        Optional<Health> obstacle = isFirst ? storedStart.reasonToWait().map(Enroller::waiting) : Optional.empty();
        if (obstacle.isEmpty() && lock.read().isEmpty()) {
            obstacle = enroll(admin, beginning);
        }
        if (obstacle.isEmpty() && isFirst) {
            obstacle = formerNames.awaitRenameAgain();
        }
        if (obstacle.isPresent()) {
            return new Outcome.Held(obstacle.get());
        }
        DeclaredPatterns.Declared declared = patterns.declare(lock.read().orElseThrow());
        if (declared.waits().stream().anyMatch(wait -> wait.holdsUp(subscription.name()))) {
            return new Outcome.Held(describe(declared.waits()));
        }
        Enrollment enrollment = declared.enrollment();
        if (!enrollment.isConfirmed()) {
            obstacle = routers.await(admin, enrollment);
            enrollment = obstacle.isEmpty() ? confirm(beginning, enrollment) : enrollment;
        }
        if (!enrollment.hasBegun()) {
            return new Outcome.Held(obstacle.orElse(waiting("the routers have yet to confirm its patterns")));
        }
        boolean isSaved = storedStart.save(enrollment.spans());
        return new Outcome.Enrolled(enrollment, declared.waits(), isSaved && enrollment.isConfirmed());
    }

    /** Says what the subscription waits for. It stays ready, because the remedies need the rolling update to finish. */
    public static Health describe(List<PatternWait> waits) {
        return new Health(
                Health.State.READY,
                PatternWait.mostTelling(waits).stream()
                        .map(wait -> "subscription %s %s. %s"
                                .formatted(wait.subscription(), wait.cause(), String.join(" ; ", wait.waysOut())))
                        .collect(Collectors.joining(" ; ")));
    }

    /** Stores the confirmation, unless the enrollment has changed meanwhile. */
    private Enrollment confirm(Beginning beginning, Enrollment awaited) throws SQLException {
        Instant now = clock.instant();
        return lock.change(awaited, current -> {
            if (!current.equals(awaited)) {
                return current;
            }
            return now.isAfter(latestBeginning)
                    ? beginning.planLate(current, startedAt).confirmed(latestBeginning)
                    : beginning.plan(current).confirmed(now);
        });
    }

    /** Stores the first enrollment, or returns why it cannot. */
    private Optional<Health> enroll(Admin admin, Beginning beginning) throws SQLException {
        beginning.ensureStream();
        Optional<Health> obstacle = routers.obstacleToEnrolling(admin);
        if (obstacle.isPresent()) {
            return obstacle;
        }
        // The tables are written after Kafka, and read before it.
        List<Start> starts = storedStart.readAll();
        DeclaredPatterns.Stored stored = patterns.read();
        String name = subscription.name();
        if (stored.unfinishedMove(name).isPresent()) {
            return stored.unfinishedMove(name).map(move -> describe(List.of(move)));
        }
        if (lock.read().isPresent()) {
            return Optional.empty();
        }
        Patterns history = stored.of(name);
        Enrollment first;
        if (beginning.hasReadDestinations()) {
            first = beginning.afterDestinations();
        } else if (!history.equals(Patterns.NONE)
                || starts.stream().anyMatch(start -> start.subscription().equals(name))) {
            Optional<Map<String, Enrollment.Span>> restored = storedStart.restore(history);
            if (restored.isEmpty()) {
                return Optional.of(waiting(storedStart.progress()));
            }
            first = beginning.afterLoss(restored.get());
        } else {
            List<PatternWait> waits =
                    patterns.obstaclesToBeginning(stored, formerNames.others(stored.histories(), starts));
            if (!waits.isEmpty()) {
                return Optional.of(describe(waits));
            }
            first = beginning.asNew();
        }
        Optional<Health> rename = formerNames.awaitRenameAgain();
        if (rename.isEmpty()) {
            lock.change(first, current -> current);
        }
        return rename;
    }

    private static Health waiting(String reason) {
        return new Health(Health.State.WAITING, reason);
    }
}
