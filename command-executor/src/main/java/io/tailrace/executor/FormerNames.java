package io.tailrace.executor;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.topic.OperationsTopic;
import io.tailrace.broker.topic.RecordedSubscriptions;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.postgres.SubscriptionStartTable.Start;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a subscription's old and new name from handling the same events in silence. It holds back a name that was renamed,
 * and warns if a new subscription may be an old one whose name was changed only in the code. One thread only.
 */
final class FormerNames {

    private static final Logger LOG = LoggerFactory.getLogger(FormerNames.class);

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;
    private boolean isCurrent;
    private boolean hasReportedRename;
    private boolean hasLooked;

    FormerNames(TailraceConfig config, SubscriptionConfig subscription) {
        this.config = config;
        this.subscription = subscription;
    }

    /**
     * Returns why the subscription must wait, if it must. An old name would repeat the new name's events, and after half a
     * rename the new name would repeat those of the old one. A refusal would end the other parts of the process too.
     */
    Optional<String> reasonToWait() {
        if (isCurrent) {
            return Optional.empty();
        }
        Map<String, String> renames = new OperationsTopic(config).read(OperationsKey.RENAMED.prefix());
        String noted = renames.get(subscription.name());
        if (noted != null) {
            String reason = "it was renamed to %s, and would handle events a second time: use the new name"
                    .formatted(noted.split(" ", 2)[0]);
            if (!hasReportedRename) {
                hasReportedRename = true;
                LOG.error("Subscription {} does not run, because {}", subscription.name(), reason);
            }
            return Optional.of(reason);
        }
        Optional<String> problem = renames.entrySet().stream()
                .filter(rename -> rename.getValue().equals(subscription.name()))
                .findAny()
                .map(rename ->
                        "'tailrace subscriptions rename %s %s' has not finished. If it was interrupted, run it again"
                                .formatted(rename.getKey(), rename.getValue()));
        isCurrent = problem.isEmpty();
        return problem;
    }

    /** @param stored the starts of all subscriptions */
    void warnOnce(Admin admin, List<Start> stored) {
        if (hasLooked) {
            return;
        }
        Map<String, Set<String>> others = new TreeMap<>();
        new RecordedSubscriptions(config)
                .read()
                .forEach((name, each) -> others.put(name, new HashSet<>(each.events())));
        stored.forEach(start -> others.computeIfAbsent(start.subscription(), name -> new HashSet<>())
                .add(start.pattern()));
        config.subscriptionNames().forEach(others::remove);
        others.forEach((name, patterns) -> {
            String group =
                    config.namespace().executorGroup(name, config.source().name());
            if (AdminCalls.isKnownToBeIdle(admin, group)) {
                warn(name, "which no executor runs");
            } else if (patterns.equals(Set.copyOf(subscription.events()))) {
                // In a rolling deployment, the former name still runs.
                warn(name, "which takes the same events");
            }
        });
        hasLooked = true;
    }

    private void warn(String other, String reason) {
        LOG.warn(
                "Subscription {} is new and begins beside {}, {}. If only the name has changed, it {}, because"
                        + " 'tailrace subscriptions rename {} {}' was not run first. 'tailrace status' counts the"
                        + " events that {} still has, and says how to remove it",
                subscription.name(),
                other,
                reason,
                subscription.from() == From.LATEST
                        ? "skips the events that are still unhandled"
                        : "handles all retained events again",
                other,
                subscription.name(),
                other);
    }
}
