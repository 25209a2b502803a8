package io.tailrace.proof.cluster;

import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.embedded.harness.TopicScan;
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

/** Compares the committed rows with the destination topic and the handlers' effects, after the parts have stopped. */
record ClusterChecker(Cluster cluster, List<ClusterLoad.Written> written) {

    /** Adds each check's counts. The servers still run, so a check may also use {@link Cluster#runVerb}. */
    void addTo(ProofResult result) throws SQLException {
        List<String> events = new ArrayList<>();
        read(ClusterLoad.DESTINATION, record -> events.add(ClusterLoad.idOf(record)));
        List<String> commands = effects(EffectRecorder.COMMAND);
        List<String> subscription = effects(EffectRecorder.SUBSCRIPTION);
        result.put("committed", written.size());
        result.put("events", events.size());
        result.put("commandEffects", commands.size());
        result.put("subscriptionEffects", subscription.size());
        result.addViolations(compare("event", written, events)
                .plus(compare("command", written, commands))
                .plus(compare("subscription", written, subscription)));
        result.addUnexpectedAttempts(attempts());
    }

    /** @param arrivals ids in the order in which they were read or took effect */
    static DeliveryFindings compare(String name, List<ClusterLoad.Written> written, List<String> arrivals) {
        DeliveryChecker checker = new DeliveryChecker(name);
        // One writer commits all rows, so its order serves as their place.
        Map<String, Place> places = new HashMap<>();
        for (ClusterLoad.Written row : written) {
            checker.addCommitted(new CommittedRow(row.id(), row.key(), places.size(), false));
            places.put(row.id(), new Place(0, places.size()));
        }
        arrivals.forEach(id -> checker.addDelivery(new ObservedDelivery(id, name, places.get(id), null, false)));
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
