package io.tailrace.benchmarks.harness;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingDouble;

import io.tailrace.benchmarks.harness.Footprint.Clients;
import io.tailrace.benchmarks.harness.Footprint.Logins;
import io.tailrace.benchmarks.harness.OrdinaryService.Instance;
import io.tailrace.benchmarks.harness.RequestLog.Request;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/** Measures the {@link Footprint} of an {@link OrdinaryService}: a first start, a burst, idle time and restarts. Single use. */
public final class FootprintTrial {

    private static final String FIRST_START = "first start of all four";
    private static final String AFTER_BURST = "right after a burst";
    private static final String MINUTE_LATER = "a minute later";
    public static final int BURST_ROWS = 40;

    /** Takes in the logins of the background work that follows a start. */
    public static final int SETTLE_SECONDS = 10;

    /** Takes in the work that is done once a minute. */
    public static final int IDLE_SECONDS = 60;

    private final OrdinaryService service;
    private final RequestLog log;
    private final Map<String, String> partsByListener = new LinkedHashMap<>();
    private final Map<String, Logins> logins = new LinkedHashMap<>();
    private final Map<String, Map<String, Long>> databaseConnections = new LinkedHashMap<>();

    /** Starts the servers. */
    public FootprintTrial(BenchmarkEnvironment environment, int brokers, Map<String, String> settings)
            throws IOException, SQLException {
        System.err.println("starting the servers");
        service = new OrdinaryService(environment, brokers, settings);
        service.instances.forEach(instance -> partsByListener.put(instance.listener, instance.parts));
        log = environment.closeLater(new RequestLog(partsByListener.keySet()));
    }

    public Footprint run() throws IOException, SQLException {
        start(FIRST_START, service.instances);
        countSessions("before a burst");
        System.err.println("a burst, and then idle time");
        service.burst(BURST_ROWS);
        countSessions(AFTER_BURST);
        Wait.millis(60_000);
        countSessions(MINUTE_LATER);

        int earlier = log.size();
        long idleStart = System.nanoTime();
        Wait.millis(IDLE_SECONDS * 1000L);
        List<Request> idle = log.since(earlier);
        double seconds = secondsSince(idleStart);
        long connections = partsByListener.keySet().stream()
                .mapToLong(BrokerCounters::open)
                .sum();
        List<Clients> clients = clients(log.ofOpenConnections(), idle, seconds);

        for (Instance instance : List.of(service.instances.get(3), service.instances.get(1))) {
            start("restart of run " + instance.parts, List.of(instance));
        }
        Map<String, Integer> partitions = new TreeMap<>();
        int compacted = countPartitions(partitions);
        return new Footprint(
                partitions.size(),
                partitions.values().stream().mapToInt(Integer::intValue).sum(),
                compacted,
                connections,
                idle.size() / seconds,
                ratesByType(idle, seconds),
                clients,
                logins,
                databaseConnections);
    }

    /** Starts or restarts the instances, and counts their logins from the stop until they have settled. */
    private void start(String occasion, List<Instance> instances) throws IOException {
        System.err.println(occasion);
        Map<String, Long> accepted = accepted(instances);
        int earlier = log.size();
        long begin = System.nanoTime();
        if (!occasion.equals(FIRST_START)) {
            instances.forEach(Instance::stop);
        }
        instances.forEach(Instance::start);
        for (Instance instance : instances) {
            instance.awaitReady();
        }
        Wait.millis(SETTLE_SECONDS * 1000L);
        Map<String, Long> added = accepted(instances);
        added.replaceAll((broker, count) -> count - accepted.getOrDefault(broker, 0L));
        // A client begins each connection with this request.
        Map<String, Long> byClient = log.since(earlier).stream()
                .filter(request -> request.type().equals("API_VERSIONS")
                        && instances.stream().anyMatch(instance -> instance.listener.equals(request.listener())))
                .collect(groupingBy(request -> withoutNumbers(request.clientId()), TreeMap::new, counting()));
        long total = added.values().stream().mapToLong(Long::longValue).sum();
        logins.put(occasion, new Logins(total, Collections.max(added.values()), secondsSince(begin), byClient));
    }

    private static Map<String, Long> accepted(List<Instance> instances) {
        Map<String, Long> byBroker = new TreeMap<>();
        instances.forEach(instance -> BrokerCounters.accepted(instance.listener)
                .forEach((broker, count) -> byBroker.merge(broker, count, Long::sum)));
        return byBroker;
    }

    private void countSessions(String moment) throws SQLException {
        databaseConnections.put(
                moment, service.sql.texts("""
                        SELECT application_name FROM pg_stat_activity
                        WHERE backend_type IN ('client backend', 'walsender') AND datname = current_database()
                            AND application_name <> current_setting('application_name')""").stream().collect(groupingBy(name -> name, TreeMap::new, counting())));
    }

    private List<Clients> clients(List<Request> ofConnections, List<Request> idle, double seconds) {
        List<Clients> clients = new ArrayList<>();
        for (String parts : new TreeSet<>(partsByListener.values())) {
            Map<String, List<Request>> connected = byClient(ofConnections, parts);
            Map<String, List<Request>> asked = byClient(idle, parts);
            Stream.concat(connected.keySet().stream(), asked.keySet().stream())
                    .distinct()
                    .sorted()
                    .forEach(id -> {
                        List<Request> open = connected.getOrDefault(id, List.of());
                        long count = open.stream()
                                .map(request -> request.listener() + request.clientId())
                                .distinct()
                                .count();
                        Map<String, Double> rates = ratesByType(asked.getOrDefault(id, List.of()), seconds);
                        clients.add(new Clients(parts, id, count, open.size(), rates));
                    });
        }
        return clients;
    }

    private Map<String, List<Request>> byClient(List<Request> requests, String parts) {
        return requests.stream()
                .filter(request -> parts.equals(partsByListener.get(request.listener())))
                .collect(groupingBy(request -> withoutNumbers(request.clientId())));
    }

    private static Map<String, Double> ratesByType(List<Request> requests, double seconds) {
        return requests.stream().collect(groupingBy(Request::type, TreeMap::new, summingDouble(_ -> 1 / seconds)));
    }

    private static String withoutNumbers(String clientId) {
        return clientId.replaceAll(
                "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}|\\b\\p{XDigit}{8,}\\b|\\d+", "N");
    }

    /** Fills in the partitions of each of the service's topics, and returns how many of them are compacted. */
    private int countPartitions(Map<String, Integer> partitions) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", service.kafka))) {
            Collection<String> topics = AdminCalls.await(admin.listTopics().names());
            AdminCalls.describeExisting(admin, topics)
                    .forEach((name, topic) ->
                            partitions.put(name, topic.partitions().size()));
            Map<ConfigResource, Config> settings = AdminCalls.await(admin.describeConfigs(topics.stream()
                            .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                            .toList())
                    .all());
            return settings.entrySet().stream()
                    .filter(topic -> topic.getValue()
                            .get(TopicConfig.CLEANUP_POLICY_CONFIG)
                            .value()
                            .contains(TopicConfig.CLEANUP_POLICY_COMPACT))
                    .mapToInt(topic -> partitions.getOrDefault(topic.getKey().name(), 0))
                    .sum();
        }
    }

    private static double secondsSince(long nanoTime) {
        return (System.nanoTime() - nanoTime) / 1e9;
    }
}
