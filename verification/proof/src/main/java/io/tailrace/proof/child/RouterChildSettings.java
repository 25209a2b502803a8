package io.tailrace.proof.child;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.harness.ConfigTree;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The settings that a crash test passes to a router's JVM.
 *
 * @param instance the instance id, which is kept across restarts
 * @param stateDirectory the state directory, which is kept across restarts
 */
public record RouterChildSettings(ChildSettings common, String instance, Path stateDirectory) {

    /** The router adds jitter of ±20 %. */
    public static final Duration RETRY_DELAY = Duration.ofSeconds(2);

    public static final int MAX_ATTEMPTS = 2;

    /** The sum of a row's retry delays, including jitter. Injected outages last longer. */
    public static final Duration RETRY_BUDGET = RETRY_DELAY.multipliedBy(12).dividedBy(10);

    /** First segment of the event names that always have a working route. */
    public static final String SHOP = "shop";

    /**
     * First segment of the names whose topic rejects large records until its limit is raised. They also go to {@link
     * #LEGACY}.
     */
    public static final String SMALL = "small";

    /** The legacy topic of {@link #SMALL} events, which accepts large records. */
    public static final String LEGACY = "old";

    /** First segment of the names whose topic is deleted during the run. */
    public static final String DELETED = "away";

    /** First segment of the names that have no route until {@link RouteVersion#repaired}. They then go to {@link #SHOP}. */
    public static final String UNROUTED = "void";

    /** Followed by a deployment number: names that have no route before that deployment. They then go to {@link #SHOP}. */
    public static final String ROUTED_LATER = "later.g";

    /**
     * One version of the routing rules.
     *
     * @param deployment {@link #ROUTED_LATER} names up to this number have a rule
     * @param repaired whether {@link #UNROUTED} names have a rule
     * @param delay the retry delay of rows that fail from now on, ±20 %
     */
    public record RouteVersion(int deployment, boolean repaired, Duration delay) {

        public RouteVersion nextDeployment() {
            return new RouteVersion(deployment + 1, repaired, delay);
        }

        public RouteVersion asRepaired() {
            return new RouteVersion(deployment, true, delay);
        }

        public RouteVersion withDelay(Duration newDelay) {
            return new RouteVersion(deployment, repaired, newDelay);
        }

        /** Encodes the routes for a line to a child JVM. */
        public String text() {
            return "%d %s %d".formatted(deployment, repaired, delay.toMillis());
        }

        static RouteVersion parse(String text) {
            String[] fields = text.split(" ", 3);
            return new RouteVersion(
                    Integer.parseInt(fields[0]),
                    Boolean.parseBoolean(fields[1]),
                    Duration.ofMillis(Long.parseLong(fields[2])));
        }
    }

    /** Returns the destination topic for the first segment of an event name. */
    public static String topic(String segment) {
        return "proof.events." + segment;
    }

    public TailraceConfig config(RouteVersion routes) {
        ConfigTree file = common.file()
                // A deleted destination must stay deleted.
                .set("topics.auto-create", "false")
                // A restarted router gets its partitions at once, however much it has to restore.
                .set("kafka.properties", ChildSettings.shortSession("acceptable.recovery.lag", "100000000"))
                .set("router.instance-id", instance)
                .set("router.state-directory", stateDirectory.toString())
                .set("router.retry", retry(routes.delay(), routes.delay().multipliedBy(2)))
                .set("router.routes", Map.of("default", "none", "rules", rules(routes)));
        return ChildSettings.read(file);
    }

    private static Map<String, Object> retry(Duration base, Duration cap) {
        return Map.of(
                "base", base.toMillis() + "ms",
                "cap", cap.toMillis() + "ms",
                "max-attempts", MAX_ATTEMPTS);
    }

    private static List<Map<String, Object>> rules(RouteVersion routes) {
        List<Map<String, Object>> rules = new ArrayList<>();
        rules.add(rule(SHOP + ".*", SHOP));
        rules.add(Map.of(
                "pattern",
                SMALL + ".*",
                "topic",
                topic(SMALL),
                "legacy-topic",
                topic(LEGACY),
                "on-dead-letter",
                "continue"));
        // Always use the short delay, so that these rows are delivered soon after their topic is recreated.
        rules.add(Map.of("pattern", DELETED + ".*", "topic", topic(DELETED), "retry", retry(RETRY_DELAY, RETRY_DELAY)));
        for (int i = 1; i <= routes.deployment(); i++) {
            rules.add(rule(ROUTED_LATER + i, SHOP));
        }
        if (routes.repaired()) {
            rules.add(rule(UNROUTED + ".*", SHOP));
        }
        return rules;
    }

    private static Map<String, Object> rule(String pattern, String segment) {
        return Map.of("pattern", pattern, "topic", topic(segment));
    }

    public List<String> arguments() {
        return common.arguments(instance, stateDirectory);
    }

    static RouterChildSettings parse(String[] arguments) {
        return new RouterChildSettings(ChildSettings.parse(arguments), arguments[4], Path.of(arguments[5]));
    }
}
