package io.tailrace.benchmarks.harness;

import java.util.List;
import java.util.Map;

/**
 * What one service takes from Kafka and PostgreSQL.
 *
 * @param connections the brokers' open connections at the end of the idle time
 * @param clients the clients that were connected or asked something in the idle time
 * @param logins for the first start, and for each restart
 * @param databaseConnections by application name, for each moment
 */
public record Footprint(
        int topics,
        int partitions,
        int compactedPartitions,
        long connections,
        double requestsPerSecond,
        Map<String, Double> requestsPerSecondByType,
        List<Clients> clients,
        Map<String, Logins> logins,
        Map<String, Map<String, Long>> databaseConnections) {

    /** The clients whose ids differ only in their numbers, in the processes of one kind. */
    public record Clients(
            String process, String id, long connected, long connections, Map<String, Double> requestsPerSecondByType) {}

    /** The connections that the brokers accepted. Each would be a login on a listener that requires one. */
    public record Logins(long total, long onBusiestBroker, double seconds, Map<String, Long> byClientId) {}
}
