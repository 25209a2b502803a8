package io.tailrace.proof.router;

import io.tailrace.contract.name.Topics;
import io.tailrace.proof.child.RouterChildSettings;
import java.util.List;
import java.util.Set;

/** The event names and topics of the router's crash test, with the expected outcome for each name. */
final class RouterProofNames {

    /** Delivered immediately. */
    static final String SHOP = RouterChildSettings.SHOP + ".placed";

    /** Delivered to two topics. A large event reaches neither and becomes a dead letter, until the size limit is raised. */
    static final String SMALL = RouterChildSettings.SMALL + ".noted";

    /** Waits while its topic is deleted. */
    static final String DELETED = RouterChildSettings.DELETED + ".sent";

    /** Becomes a dead letter until a route is added. */
    static final String UNROUTED = RouterChildSettings.UNROUTED + ".thing";

    /** Always becomes a dead letter, because the name is invalid. */
    static final String INVALID = "no name at all";

    /** Prefix of the keys of rows that are delivered before their destination is deleted. */
    static final String BEFORE_OUTAGE = "away/first/";

    private final Topics topics;
    private final Set<String> destinations;

    RouterProofNames(Topics topics) {
        this.topics = topics;
        this.destinations = Set.of(
                RouterChildSettings.topic(RouterChildSettings.SHOP),
                RouterChildSettings.topic(RouterChildSettings.SMALL),
                RouterChildSettings.topic(RouterChildSettings.DELETED),
                topics.commands());
    }

    /** Returns a name that has no route before this deployment. Its events fail once and succeed on the retry. */
    static String routedFrom(int deployment) {
        return RouterChildSettings.ROUTED_LATER + deployment;
    }

    /** Returns how many attempts such an event is expected to fail. */
    static int expectedFailures(String name, boolean isLarge) {
        if (name.equals(UNROUTED)) {
            return RouterChildSettings.MAX_ATTEMPTS;
        }
        if (name.startsWith(RouterChildSettings.ROUTED_LATER) || name.equals(INVALID) || isLarge) {
            return 1;
        }
        return 0;
    }

    boolean isDestination(String topic) {
        return destinations.contains(topic);
    }

    boolean isLegacy(String topic) {
        return topic.equals(RouterChildSettings.topic(RouterChildSettings.LEGACY));
    }

    boolean isAudit(String topic) {
        return topic.equals(topics.auditFeed());
    }

    boolean isDeadLetters(String topic) {
        return topic.equals(topics.deadLetters(Topics.EVENTS)) || topic.equals(topics.deadLetters(Topics.COMMANDS));
    }

    /** Returns the topics that are read throughout the run. The temporarily deleted destination is read separately. */
    List<String> observedTopics() {
        return List.of(
                RouterChildSettings.topic(RouterChildSettings.SHOP),
                RouterChildSettings.topic(RouterChildSettings.SMALL),
                RouterChildSettings.topic(RouterChildSettings.LEGACY),
                topics.commands(),
                topics.auditFeed(),
                topics.retry(Topics.EVENTS),
                topics.deadLetters(Topics.EVENTS),
                topics.deadLetters(Topics.COMMANDS));
    }
}
