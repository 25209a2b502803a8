package io.tailrace.kafka.subscription;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.RouterGroup;
import io.tailrace.kafka.topic.RecordedRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether every event that passes a router from now on is addressed by an enrollment. One thread only.
 *
 * <p>A task reads the enrollments when it opens, and after a notice. So the answer is yes once the routers' group has
 * committed the notices, or if it has no members.
 */
public final class RouterConfirmation {

    /** Long enough for running routers, so that an executor's start returns with its patterns in effect. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final TailraceConfig config;
    private final String group;
    private final StopSignal stop;
    private @Nullable Enrollment announced;
    private Map<TopicPartition, Long> notices = Map.of();

    public RouterConfirmation(TailraceConfig config, StopSignal stop) {
        this.config = config;
        this.group = config.namespace().routerApplicationId();
        this.stop = stop;
    }

    /** Returns why no enrollment may be written yet. A router of release 0.7 or earlier would pass the subscription by. */
    public Optional<Health> obstacleToEnrolling(Admin admin) {
        return obstacle(admin, RouterGroup.members(admin, config.namespace()));
    }

    private Optional<Health> obstacle(Admin admin, List<String> members) {
        if (!members.isEmpty()) {
            return RouterGroup.firstWithoutStream(members)
                    .map(old -> new Health(
                            Health.State.WAITING,
                            "router %s is too old to write the subscriptions' stream; upgrade it".formatted(old)));
        }
        boolean hasRun = new GroupOffsetInitializer(admin, config, group)
                .hasStarted(config.topicNames().rawEvents());
        // Only a router that writes the stream records its rules.
        boolean isKnown = !hasRun
                || (new RecordedRules(config).routes().isPresent()
                        && !committed(admin).isEmpty());
        return isKnown
                ? Optional.empty()
                : Optional.of(new Health(Health.State.WAITING, "no router of this release is running; start one"));
    }

    /** Returns why the stored enrollment does not count as confirmed yet; empty if it does. */
    public Optional<Health> await(Admin admin, Enrollment enrollment) {
        Deadline deadline = Deadline.after(enrollment.equals(announced) ? Duration.ZERO : PATIENCE);
        do {
            List<String> members = RouterGroup.members(admin, config.namespace());
            Optional<Health> obstacle = obstacle(admin, members);
            if (obstacle.isPresent() || members.isEmpty() || haveRead(admin, enrollment)) {
                announced = obstacle.isPresent() ? announced : null;
                return obstacle;
            }
        } while (!deadline.isExpired() && stop.sleep(POLL_INTERVAL));
        return Optional.of(new Health(Health.State.WAITING, "the routers have yet to confirm its patterns"));
    }

    private boolean haveRead(Admin admin, Enrollment enrollment) {
        if (!enrollment.equals(announced)) {
            notices = new Enrollments(config).notifyRouters();
            announced = enrollment;
        }
        Map<TopicPartition, Long> committed = committed(admin);
        return notices.entrySet().stream()
                .allMatch(each -> committed.getOrDefault(each.getKey(), 0L) > each.getValue());
    }

    private Map<TopicPartition, Long> committed(Admin admin) {
        return GroupProgress.read(admin, group).finishedUpTo();
    }
}
