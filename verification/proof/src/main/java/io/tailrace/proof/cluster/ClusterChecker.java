package io.tailrace.proof.cluster;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.child.EffectRecorder;
import io.tailrace.proof.delivery.CommittedRow;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.delivery.ObservedDelivery;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Compares the committed rows with the destination topics and the handlers' effects, after the parts have stopped. */
record ClusterChecker(Cluster cluster, List<ClusterLoad.Written> written) {

    /** Adds each check's counts. The servers still run, so a check may also use {@link Cluster#runVerb}. */
    void addTo(ProofResult result) throws SQLException {
        Map<String, List<String>> events = readDestinations();
        List<String> commands = effects(EffectRecorder.COMMAND);
        List<String> subscription = effects(EffectRecorder.SUBSCRIPTION);
        result.put("committed", written.size());
        result.put("events", events.values().stream().mapToInt(List::size).sum());
        result.put("commandEffects", commands.size());
        result.put("subscriptionEffects", subscription.size());
        List<String> added = effects(EffectRecorder.ADDED_SUBSCRIPTION);
        result.put("addedSubscriptionEffects", added.size());
        result.addViolations(compare("event", written, events)
                .plus(compare("added subscription", cluster.hasAddedSubscription() ? written : List.of(), added))
                .plus(compare("command", written, commands))
                .plus(compare("subscription", written, subscription)));
        result.addUnexpectedAttempts(attempts());
    }

    /** A cluster that stalls early lacks the topic of the changed route. */
    private Map<String, List<String>> readDestinations() {
        Map<String, List<String>> events = new HashMap<>();
        try (KafkaView kafka = new KafkaView(cluster.brokers.bootstrapServers())) {
            ClusterLoad.DESTINATIONS.stream().filter(kafka::hasTopic).forEach(topic -> {
                List<String> ids = new ArrayList<>();
                read(topic, record -> ids.add(ClusterLoad.idOf(record)));
                events.put(topic, ids);
            });
        }
        return events;
    }

    /** @param arrivals ids in the order in which they took effect */
    static DeliveryFindings compare(String name, List<ClusterLoad.Written> written, List<String> arrivals) {
        return compare(name, written, Map.of(name, arrivals));
    }

    /** @param arrivals the ids of each topic. A key has no order across topics. */
    private static DeliveryFindings compare(
            String name, List<ClusterLoad.Written> written, Map<String, List<String>> arrivals) {
        DeliveryChecker checker = new DeliveryChecker(name);
        // One writer commits all rows, so its order serves as their place.
        Map<String, Place> places = new HashMap<>();
        for (ClusterLoad.Written row : written) {
            checker.addCommitted(new CommittedRow(row.id(), row.key(), places.size(), false));
            places.put(row.id(), new Place(0, places.size()));
        }
        arrivals.forEach((topic, ids) ->
                ids.forEach(id -> checker.addDelivery(new ObservedDelivery(id, topic, places.get(id), null, false))));
        return checker.findings();
    }

    private List<String> effects(String handler) throws SQLException {
        return cluster.sql.texts("SELECT id FROM effect WHERE handler = '" + handler + "' ORDER BY seq");
    }

    /** No handler fails, so no row may have used an attempt. */
    private Map<String, Integer> attempts() throws SQLException {
        Map<String, Integer> attempts = new HashMap<>();
        String query = "SELECT 'command ' || id, attempts FROM tailrace.internal_command WHERE attempts > 0 UNION ALL"
                + " SELECT 'subscription ' || event_id, attempts FROM tailrace.delivery WHERE attempts > 0";
        cluster.sql
                .list(query, row -> Map.entry(row.getString(1), row.getInt(2)))
                .forEach(row -> attempts.put(row.getKey(), row.getValue()));
        read(
                Cluster.TOPICS.retry(Topics.EVENTS),
                record -> KafkaHeaders.fromKafka(record.headers())
                        .intValue(HeaderName.ATTEMPT)
                        .ifPresent(used -> attempts.merge("event " + ClusterLoad.idOf(record), used, Math::max)));
        attempts.values().removeIf(used -> used == 0);
        return attempts;
    }

    private void read(String topic, Consumer<ConsumerRecord<byte[], byte[]>> action) {
        try (TopicScan scan = new TopicScan(cluster.brokers.bootstrapServers(), List.of(topic))) {
            scan.readToEnd(Cluster.TIMEOUT, action);
        }
    }
}
