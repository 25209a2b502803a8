package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.KafkaServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("servers")
@Tag("long")
class ClusterCheckTest {

    @Test
    void namesTheAdvisedSettingsOfSeveralBrokers() {
        try (EmbeddedBroker first = broker().start()) {
            KafkaConfig kafka = new KafkaConfig(first.bootstrapServers(), Map.of());
            awaitWarnings(kafka, warnings -> assertThat(warnings).isEmpty());

            try (EmbeddedBroker second = broker().quickTransactions()
                    .setting("request.timeout.ms", "20000")
                    .joining(first)
                    .start()) {
                awaitWarnings(
                        new KafkaConfig(second.bootstrapServers(), Map.of()),
                        warnings -> assertThat(warnings)
                                .satisfiesExactly(
                                        backoff -> assertThat(backoff)
                                                .startsWith(
                                                        "add.partitions.to.txn.retry.backoff.ms is 20 on broker 1. ")
                                                .contains(
                                                        "Set add.partitions.to.txn.retry.backoff.ms=2 on the brokers"),
                                        timeout -> assertThat(timeout)
                                                .startsWith(
                                                        "request.timeout.ms is 30000 on broker 1, 20000 on broker 2. ")
                                                .contains("Set request.timeout.ms=10000 on the brokers")));

                hideBrokerSettings(kafka);
                awaitWarnings(
                        kafka,
                        warnings -> assertThat(warnings)
                                .singleElement()
                                .asString()
                                .contains("lacks DescribeConfigs", "add.partitions.to.txn.retry.backoff.ms=2"));
            }
        }
    }

    private static EmbeddedBroker.Builder broker() {
        return EmbeddedBroker.builder()
                .setting("authorizer.class.name", KafkaServer.AUTHORIZER)
                .setting("allow.everyone.if.no.acl.found", "true");
    }

    /** The brokers are the same anonymous user, so they need all other rights. */
    private static void hideBrokerSettings(KafkaConfig kafka) {
        ResourcePattern cluster = new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL);
        try (Admin admin = KafkaClients.admin(kafka)) {
            AdminCalls.await(admin.createAcls(List.of(
                            new AclBinding(
                                    cluster,
                                    new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW)),
                            new AclBinding(
                                    cluster,
                                    new AccessControlEntry(
                                            "User:*", "*", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.DENY))))
                    .all());
        }
    }

    /** On a busy machine, a check may first report that a broker did not answer in time. */
    private static void awaitWarnings(KafkaConfig kafka, Consumer<List<String>> assertion) {
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .untilAsserted(() -> assertion.accept(ClusterCheck.warnings(kafka)));
    }
}
