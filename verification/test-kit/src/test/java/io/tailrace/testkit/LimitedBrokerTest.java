package io.tailrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("servers")
class LimitedBrokerTest {

    @Test
    void refusesWhatExceedsItsLimits() throws Exception {
        try (LimitedBroker broker = LimitedBroker.start().limitCompactedPartitions(5);
                Admin admin = broker.admin()) {
            create(admin, "first", 3, "compact");
            create(admin, "other", 9, "delete");
            assertThatThrownBy(() -> create(admin, "second", 3, "compact,delete"))
                    .hasCauseInstanceOf(PolicyViolationException.class);
            create(admin, "second", 2, "compact");

            assertThatThrownBy(() -> logIn(broker, "wrong")).hasCauseInstanceOf(SaslAuthenticationException.class);
            // An admin client logs in for the bootstrap, and again for its call.
            broker.limitLogins(0, 2);
            logIn(broker, LimitedBroker.PASSWORD);
            assertThat(broker.refusedLogins()).isZero();
            assertThatThrownBy(() -> logIn(broker, LimitedBroker.PASSWORD))
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
            assertThat(broker.refusedLogins()).isPositive();
        }
    }

    private static void create(Admin admin, String name, int partitions, String cleanup)
            throws ExecutionException, InterruptedException {
        NewTopic topic = new NewTopic(name, partitions, (short) 1).configs(Map.of("cleanup.policy", cleanup));
        admin.createTopics(List.of(topic)).all().get();
    }

    private static void logIn(LimitedBroker broker, String password) throws ExecutionException, InterruptedException {
        Map<String, Object> settings = new HashMap<>(LimitedBroker.login("app", password));
        settings.put("bootstrap.servers", broker.bootstrapServers());
        try (Admin admin = Admin.create(settings)) {
            admin.listTopics().names().get();
        }
    }
}
