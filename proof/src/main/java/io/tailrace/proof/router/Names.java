package io.tailrace.proof.router;

import io.tailrace.contract.name.Topics;
import io.tailrace.proof.child.RouterSite;
import java.util.List;
import java.util.Set;

/** The event names and topics of the router's crash test, with the expected outcome for each name. */
final class Names {

    /** Delivered immediately. */
    static final String SHOP = RouterSite.SHOP + ".placed";

    /** Delivered to two topics. A large event reaches neither and becomes a dead letter, until the size limit is raised. */
    static final String SMALL = RouterSite.SMALL + ".noted";

    /** Waits while its topic is deleted. */
    static final String AWAY = RouterSite.AWAY + ".sent";

    /** Becomes a dead letter until a route is added. */
    static final String VOID = RouterSite.VOID + ".thing";

    /** Always becomes a dead letter, because the name is invalid. */
    static final String NO_NAME = "no name at all";

    /** Prefix of the keys of rows that are delivered before their destination is deleted. */
    static final String BEFORE_OUTAGE = "away/first/";

    private final Topics topics;
    private final Set<String> destinations;

    Names(Topics topics) {
        this.topics = topics;
        this.destinations = Set.of(
                RouterSite.topic(RouterSite.SHOP),
                RouterSite.topic(RouterSite.SMALL),
                RouterSite.topic(RouterSite.AWAY),
                topics.commands());
    }

    /** Returns a name that has no route before this deployment. Its events fail once and succeed on the retry. */
    static String later(int deployment) {
        return RouterSite.LATER + deployment;
    }

    /** Returns how many attempts such an event is expected to fail. */
    static int failuresOfItsOwn(String name, boolean isLarge) {
        if (name.equals(VOID)) {
            return RouterSite.MAX_ATTEMPTS;
        }
        if (name.startsWith(RouterSite.LATER) || name.equals(NO_NAME) || isLarge) {
            return 1;
        }
        return 0;
    }

    boolean isDestination(String topic) {
        return destinations.contains(topic);
    }

    boolean isLegacy(String topic) {
        return topic.equals(RouterSite.topic(RouterSite.OLD));
    }

    boolean isAudit(String topic) {
        return topic.equals(topics.auditFeed());
    }

    boolean isDeadLetters(String topic) {
        return topic.equals(topics.deadLetters(Topics.EVENTS)) || topic.equals(topics.deadLetters(Topics.COMMANDS));
    }

    /** Returns the topics that are read throughout the run. The temporarily deleted destination is read separately. */
    List<String> read() {
        return List.of(
                RouterSite.topic(RouterSite.SHOP),
                RouterSite.topic(RouterSite.SMALL),
                RouterSite.topic(RouterSite.OLD),
                topics.commands(),
                topics.auditFeed(),
                topics.retry(Topics.EVENTS),
                topics.deadLetters(Topics.EVENTS),
                topics.deadLetters(Topics.COMMANDS));
    }
}
