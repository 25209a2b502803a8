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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads and writes the rules that the routers follow. Stateless; each method throws a {@link
 * org.apache.kafka.common.KafkaException} if the operations topic is unavailable.
 *
 * <table>
 * <caption>The keys of that topic</caption>
 * <tr><td>{@code rules/current}</td><td>The rules</td></tr>
 * <tr><td>{@code rules/known/<digest>}</td><td>Empty, for all rules that were ever recorded</td></tr>
 * <tr><td>{@code rules/order}</td><td>Digests in the order of their last deployment</td></tr>
 * <tr><td>{@code rules/router/<id>}</td><td>The time, digest and sources with which a router describes its own file</td></tr>
 * <tr><td>{@code rules/displaced/<source>}</td><td>The digest that another service has replaced in the source's absence</td></tr>
 * </table>
 */
public record RecordedRules(TailraceConfig config) {
    private static final String PREFIX = OperationsKey.RULES.prefix();
    private static final String CURRENT = "current";
    private static final String KNOWN = "known/";
    private static final String ORDER = "order";
    private static final String ROUTER = "router/";
    private static final String DISPLACED = "displaced/";

    /** Spares a caller that asks for each record a request for each. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    /**
     * What a router's own file states.
     *
     * @param writtenAt by that router's clock; long ago if the router has stopped
     * @param sources empty for a router of 0.8
     */
    public record RouterFile(String digest, Instant writtenAt, List<String> sources) {

        public boolean has(RouterRules rules) {
            return digest.equals(rules.digest());
        }
    }

    /**
     * All entries at one moment.
     *
     * @param known the digests of all rules that were ever recorded
     * @param order digests, of which the last is that of the latest deployment or rollback
     * @param files by the start of each router's {@code group.instance.id}
     * @param displaced by source, the digest of the rules that another service has replaced while the source had no router
     */
    public record Entries(
            Optional<RouterRules> current,
            Set<String> known,
            List<String> order,
            Map<String, RouterFile> files,
            Map<String, String> displaced) {

        /** Returns the order after a deployment. Known rules that the order lacks, as those of 0.8, come first. */
        public List<String> orderEndingWith(RouterRules deployed) {
            String last = deployed.digest();
            Stream<String> earlier = Stream.concat(
                    known.stream().filter(each -> !order.contains(each)).sorted(), order.stream());
            return Stream.concat(earlier.filter(each -> !each.equals(last)), Stream.of(last))
                    .toList();
        }

        /** False also if the order lacks one of the two. */
        public boolean wereDeployedAfter(RouterRules rules, RouterRules others) {
            int place = order.indexOf(others.digest());
            return place >= 0 && order.indexOf(rules.digest()) > place;
        }

        /** Whether another service has replaced these rules while none of their sources had a router. */
        public boolean wereDisplaced(RouterRules rules) {
            String digest = rules.digest();
            return rules.sources().stream().allMatch(source -> digest.equals(displaced.get(source)));
        }
    }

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
        Map<String, String> displaced = new HashMap<>();
        entries.forEach((key, value) -> {
            if (key.startsWith(KNOWN)) {
                known.add(key.substring(KNOWN.length()));
            } else if (key.startsWith(DISPLACED)) {
                displaced.put(key.substring(DISPLACED.length()), value);
            } else if (key.startsWith(ROUTER)) {
                List<String> fields = RouterRules.fields(value);
                Instant writtenAt = Instant.ofEpochMilli(Long.parseLong(fields.get(0)));
                files.put(
                        key.substring(ROUTER.length()),
                        new RouterFile(fields.get(1), writtenAt, fields.subList(2, fields.size())));
            }
        });
        List<String> order =
                Optional.ofNullable(entries.get(ORDER)).map(RouterRules::fields).orElse(List.of());
        return new Entries(current(entries), known, order, files, displaced);
    }

    /** Replaces the rules of all routers. */
    public void write(RouterRules rules) {
        // In this order, because rules that are known but not current count as replaced.
        Map<String, String> entries = new LinkedHashMap<>();
        entries.put(CURRENT, rules.text());
        entries.put(KNOWN + rules.digest(), "");
        new OperationsTopic(config).write(PREFIX, entries);
    }

    public void writeOrder(List<String> digests) {
        new OperationsTopic(config).write(PREFIX, Map.of(ORDER, RouterRules.line(digests.toArray())));
    }

    public void writeDisplaced(Collection<String> sources, RouterRules replaced) {
        new OperationsTopic(config)
                .write(
                        PREFIX + DISPLACED,
                        sources.stream().collect(Collectors.toMap(source -> source, _ -> replaced.digest())));
    }

    public void deleteDisplaced(Collection<String> sources) {
        new OperationsTopic(config).delete(PREFIX + DISPLACED, sources);
    }

    public void writeFile(String router, RouterRules stated, Instant writtenAt) {
        String value = writtenAt.toEpochMilli() + " " + stated.digest() + " "
                + RouterRules.line(stated.sources().toArray());
        new OperationsTopic(config).write(PREFIX + ROUTER, Map.of(router, value));
    }

    public void deleteFiles(Collection<String> routers) {
        new OperationsTopic(config).delete(PREFIX + ROUTER, routers);
    }

    private static Optional<RouterRules> current(Map<String, String> entries) {
        return Optional.ofNullable(entries.get(CURRENT)).flatMap(RouterRules::parse);
    }
}
