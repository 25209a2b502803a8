package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;

/** Asks the brokers for their version and for the settings that the manual advises, for {@code config check}. Stateless. */
public final class ClusterCheck {

    private static final int TIMEOUT_MILLIS = 5_000;

    /** These matter only between brokers, so a single broker needs neither. */
    private static final List<Advice> ADVICE = List.of(
            new Advice(
                    "add.partitions.to.txn.retry.backoff.ms",
                    2,
                    "Each Kafka transaction sleeps that long, often several times, which delays every row",
                    "Latency"),
            new Advice(
                    "request.timeout.ms", 10_000, "Rows can wait that long when another broker freezes", "Timeouts"));

    /** A broker setting with its highest advised value, and its section in {@code docs/run/kafka.md}. */
    private record Advice(String setting, long millis, String consequence, String section) {

        /** Kafka 3 has no setting for the backoff, and a provider may hide a value. */
        Optional<Long> excess(Config broker) {
            return Optional.ofNullable(broker.get(setting))
                    .map(ConfigEntry::value)
                    .filter(value -> value.matches("\\d{1,18}"))
                    .map(Long::valueOf)
                    .filter(value -> value > millis);
        }

        String assignment() {
            return setting + "=" + millis;
        }
    }

    private ClusterCheck() {}

    /** Returns the warnings, among them one for whatever could not be asked. */
    public static List<String> warnings(KafkaConfig kafka) {
        String unknown = "Kafka at %s was not checked: ".formatted(kafka.bootstrapServers());
        // A client would retry a closed port until its timeout.
        if (!ListenerProbe.acceptsConnections(kafka)) {
            return List.of(unknown + "it does not answer");
        }
        List<String> warnings = new ArrayList<>();
        try {
            Admin admin = KafkaClients.admin(kafka);
            try {
                MarkerBugCheck.warning(admin, kafka).ifPresent(warnings::add);
                warnings.addAll(settings(admin));
            } finally {
                admin.close(Duration.ZERO);
            }
        } catch (KafkaException e) {
            warnings.add(unknown + KafkaErrors.describe(e, kafka));
        }
        return warnings;
    }

    private static List<String> settings(Admin admin) {
        List<ConfigResource> brokers =
                AdminCalls.await(admin.describeCluster(new DescribeClusterOptions().timeoutMs(TIMEOUT_MILLIS))
                                .nodes())
                        .stream()
                        .map(Node::id)
                        .sorted()
                        .map(id -> new ConfigResource(ConfigResource.Type.BROKER, id.toString()))
                        .toList();
        if (brokers.size() < 2) {
            return List.of();
        }
        Map<ConfigResource, Config> found;
        try {
            found = AdminCalls.await(
                    admin.describeConfigs(brokers, new DescribeConfigsOptions().timeoutMs(TIMEOUT_MILLIS))
                            .all());
        } catch (AuthorizationException _) {
            return List.of(("the brokers' settings were not checked, because this login lacks DescribeConfigs on the"
                            + " cluster, which Tailrace needs for nothing else. Ask the cluster's administrator for %s."
                            + " See 'Latency' and 'Timeouts' in docs/run/kafka.md")
                    .formatted(ADVICE.stream().map(Advice::assignment).collect(Collectors.joining(" and "))));
        }
        return ADVICE.stream()
                .flatMap(advice -> warning(advice, brokers, found).stream())
                .toList();
    }

    private static Optional<String> warning(
            Advice advice, List<ConfigResource> brokers, Map<ConfigResource, Config> found) {
        String values = brokers.stream()
                .flatMap(broker -> Optional.ofNullable(found.get(broker))
                        .flatMap(advice::excess)
                        .map(value -> value + " on broker " + broker.name())
                        .stream())
                .collect(Collectors.joining(", "));
        return values.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "%s is %s. %s. Set %s on the brokers, and restart them one at a time. See '%s' in docs/run/kafka.md"
                                .formatted(
                                        advice.setting(),
                                        values,
                                        advice.consequence(),
                                        advice.assignment(),
                                        advice.section()));
    }
}
