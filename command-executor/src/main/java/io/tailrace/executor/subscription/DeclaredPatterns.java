package io.tailrace.executor.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.subscription.Enrollment;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a subscription's open patterns equal to those of its running executors, and of the one that started last. One
 * thread only.
 */
public final class DeclaredPatterns {

    private static final Logger LOG = LoggerFactory.getLogger(DeclaredPatterns.class);

    /** The executor that started last may be away for this long, as after a crash, before its patterns end. */
    private static final Duration GRACE = Duration.ofMinutes(5);

    private final SubscriptionConfig subscription;
    private final EnrollmentLock lock;
    private final GroupMembers members;
    private final Clock clock;
    private boolean hasDeclared;
    private @Nullable Instant latestIsAwaySince;

    public DeclaredPatterns(SubscriptionConfig subscription, EnrollmentLock lock, GroupMembers members, Clock clock) {
        this.subscription = subscription;
        this.lock = lock;
        this.members = members;
        this.clock = clock;
    }

    /** Adds this executor's patterns at its start, and again if they have ended while it was out of the group. */
    public Enrollment declare(Enrollment known, GroupMembers.Running running) throws SQLException {
        if (RoutePattern.covers(running.patterns(), known.latest())) {
            latestIsAwaySince = null;
        } else if (latestIsAwaySince == null) {
            latestIsAwaySince = clock.instant();
        }
        boolean isLatestGone = latestIsAwaySince != null && clock.instant().isAfter(latestIsAwaySince.plus(GRACE));
        boolean isDue = !hasDeclared || isLatestGone || !known.openPatterns().containsAll(subscription.events());
        Enrollment next = known;
        if (isDue && !known.equals(declaring(known))) {
            next = lock.change(known, (current, _) -> declaring(current));
            latestIsAwaySince = null;
            if (!next.openPatterns().equals(known.openPatterns())) {
                LOG.info(
                        "A subscription has new patterns, which begin with the next event: subscription={} patterns={}",
                        subscription.name(),
                        next.openPatterns());
            }
        }
        hasDeclared = true;
        return next;
    }

    private Enrollment declaring(Enrollment enrollment) {
        return enrollment.declaring(subscription.events(), subscription.onDeadLetter());
    }

    /** Ends the patterns that no executor declares any more. */
    public Enrollment endOthers(Admin admin, Enrollment known, GroupMembers.Running running) throws SQLException {
        if (known.undeclaredBy(running.patterns()).isEmpty()) {
            return known;
        }
        return lock.change(known, (current, now) -> {
            List<String> ended = current.undeclaredBy(members.read(admin).patterns());
            if (!ended.isEmpty()) {
                LOG.info(
                        "No executor declares some patterns any more, so they end. Their events that were committed until"
                                + " now wait for a handler: subscription={} patterns={}",
                        subscription.name(),
                        ended);
            }
            return current.ending(ended, now);
        });
    }
}
