package io.tailrace.kafka.topic;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for or creates the topics of all parts at once, to speed up a start. It reports no problem, because each part
 * verifies its own topics and explains what it finds. Stateless.
 */
public record PipelineTopics(TailraceConfig config) {

    private static final Logger LOG = LoggerFactory.getLogger(PipelineTopics.class);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

    /** Whether no topic is missing. False also if Kafka does not answer soon. */
    public boolean allExist() {
        try {
            KafkaPropertiesValidator.requireValid(config.kafka());
            try (Admin admin = KafkaClients.admin(ClientSettings.withShortTimeouts(config.kafka(), LOOKUP_TIMEOUT))) {
                return allExist(admin);
            }
        } catch (StartRefused | KafkaException e) {
            LOG.debug("Cannot tell whether all topics exist", e);
            return false;
        }
    }

    /** Creates the missing topics in one request, unless a part would refuse the existing ones. */
    public void createMissing() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            if (!allExist(admin)) {
                TailraceConfig fitted = TopicDefaults.fitted(config);
                TopicProvisioner provisioner = new TopicProvisioner(
                        admin,
                        config.kafka().bootstrapServers(),
                        config.topics().autoCreate());
                new PartitionCountCheck(admin, fitted).ensureTopics(provisioner, specs(fitted), List.of());
            }
        } catch (StartRefused | KafkaException e) {
            LOG.debug("The topics are left to the parts", e);
        }
    }

    private boolean allExist(Admin admin) {
        return AdminCalls.await(admin.listTopics().names())
                .containsAll(specs(config).stream().map(TopicSpec::name).toList());
    }

    private static List<TopicSpec> specs(TailraceConfig config) {
        return new TopicCatalog(config.topicNames(), config.topics()).all(config.subscriptionNames());
    }
}
