package io.tailrace.kafka.topic;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads and writes the rules that the routers follow. Stateless; each method throws a {@link
 * org.apache.kafka.common.KafkaException} if the operations topic is unavailable.
 *
 * <p>That topic has the rules under {@code rules/current}, and an empty {@code rules/known/<digest>} for all rules that were
 * ever recorded. Each router describes its own file in {@code rules/router/<id>}.
 */
public record RecordedRules(TailraceConfig config) {
    private static final String PREFIX = OperationsKey.RULES.prefix();
    private static final String CURRENT = "current";
    private static final String KNOWN = "known/";
    private static final String ROUTER = "router/";

    /** Spares a caller that asks for each record a request for each. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    /**
     * What a router's own file states.
     *
     * @param writtenAt by that router's clock; long ago if the router has stopped
     */
    public record RouterFile(String digest, Instant writtenAt) {}

    /**
     * All entries at one moment.
     *
     * @param known the digests of all rules that were ever recorded
     * @param files by the start of each router's {@code group.instance.id}
     */
    public record Entries(Optional<RouterRules> current, Set<String> known, Map<String, RouterFile> files) {}

    /** Returns the routes that the routers follow; empty until a router has recorded them. */
    public Optional<RoutesConfig> routes() {
        try {
            return current(new OperationsTopic(config).readRecent(PREFIX, MAX_AGE))
                    .map(RouterRules::routes);
        } catch (UnknownTopicOrPartitionException nothingHasRun) {
            return Optional.empty();
        }
    }

    /** Returns the recorded routes, or else those of this configuration. */
    public RoutesConfig routesOrOwn() {
        return routes().orElse(config.router().routes());
    }

    public Entries read() {
        Map<String, String> entries = new OperationsTopic(config).read(PREFIX);
        Set<String> known = new HashSet<>();
        Map<String, RouterFile> files = new HashMap<>();
        entries.forEach((key, value) -> {
            if (key.startsWith(KNOWN)) {
                known.add(key.substring(KNOWN.length()));
            } else if (key.startsWith(ROUTER)) {
                List<String> fields = List.of(value.split(" ", -1));
                Instant writtenAt = Instant.ofEpochMilli(Long.parseLong(fields.get(0)));
                files.put(key.substring(ROUTER.length()), new RouterFile(fields.get(1), writtenAt));
            }
        });
        return new Entries(current(entries), known, files);
    }

    /** Replaces the rules of all routers. */
    public void write(RouterRules rules) {
        // In this order, because rules that are known but not current count as replaced.
        Map<String, String> entries = new LinkedHashMap<>();
        entries.put(CURRENT, rules.text());
        entries.put(KNOWN + rules.digest(), "");
        new OperationsTopic(config).write(PREFIX, entries);
    }

    public void writeFile(String router, RouterRules stated, Instant writtenAt) {
        String value = writtenAt.toEpochMilli() + " " + stated.digest();
        new OperationsTopic(config).write(PREFIX + ROUTER, Map.of(router, value));
    }

    public void deleteFiles(Collection<String> routers) {
        new OperationsTopic(config).delete(PREFIX + ROUTER, routers);
    }

    private static Optional<RouterRules> current(Map<String, String> entries) {
        return Optional.ofNullable(entries.get(CURRENT)).flatMap(RouterRules::parse);
    }
}
