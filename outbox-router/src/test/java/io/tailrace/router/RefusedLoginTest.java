package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.LimitedBroker;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests against a broker that refuses some logins in the words of a wrong password. Each test has a user of its own. */
@Tag("long")
@Tag("servers")
class RefusedLoginTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @SuppressWarnings("NullAway.Init") // set before all tests
    private static LimitedBroker broker;

    @BeforeAll
    static void start() {
        broker = LimitedBroker.start();
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    /** A verb repeats no step, so its clients must not fail. */
    @Test
    void everyKindOfClientWaitsOutRefusals() {
        KafkaConfig kafka = login("verb", LimitedBroker.PASSWORD);
        broker.refuseLogins(number -> number % 3 != 0);

        try (Admin admin = KafkaClients.admin(kafka)) {
            AdminCalls.await(admin.createTopics(List.of(new NewTopic("entries", 1, (short) 1)))
                    .all());
        }
        OperationsTopic entries = new OperationsTopic(kafka, "entries");
        entries.write(OperationsKey.LOG.prefix(), Map.of("a", "1"));
        assertThat(entries.read(OperationsKey.LOG.prefix())).containsOnlyKeys("a");
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, "verb");
        try (Producer<byte[], byte[]> producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
        }

        assertThat(broker.refusedLogins()).isGreaterThan(8);
    }

    @Test
    void wrongPasswordRefusesTheStart(@TempDir Path state) {
        broker.refuseLogins(_ -> false);
        try (OutboxRouter router = router(login("stranger", "not-it"), state)) {
            assertThatThrownBy(router::start)
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContainingAll("Invalid username or password", "kafka.properties.sasl.jaas.config");
        }
    }

    @Test
    void callWithShortLimitNamesWrongPassword() {
        broker.refuseLogins(_ -> false);
        KafkaConfig kafka = ClientSettings.withCallTimeout(login("hasty", "not-it"), Duration.ofSeconds(4));
        try (Admin admin = KafkaClients.admin(kafka)) {
            assertThatThrownBy(() -> AdminCalls.await(admin.listTopics().names()))
                    .isInstanceOfSatisfying(
                            KafkaException.class,
                            e -> assertThat(KafkaErrors.describe(e, kafka))
                                    .contains("Invalid username or password")
                                    .doesNotContain("overloaded"));
        }
    }

    @Test
    void routerOutlastsLongRefusalOfLoginThatHasWorked(@TempDir Path state) {
        KafkaConfig kafka = login("known", LimitedBroker.PASSWORD);
        broker.refuseLogins(_ -> false);
        try (Admin admin = KafkaClients.admin(kafka)) {
            AdminCalls.await(admin.describeCluster().nodes());
        }
        broker.refuseLogins(_ -> true);

        try (OutboxRouter router = router(kafka, state)) {
            router.start();
            assertThat(router.health().detail()).contains("Invalid username or password");

            broker.refuseLogins(number -> number % 2 == 0);
            await().atMost(TIMEOUT).until(router::health, Health::isReady);
        }
    }

    private static KafkaConfig login(String user, String password) {
        return new KafkaConfig(broker.bootstrapServers(), LimitedBroker.login(user, password));
    }

    private static OutboxRouter router(KafkaConfig kafka, Path state) {
        RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.NONE, List.of());
        return new OutboxRouter(
                RouterTestConfigs.of("shop", kafka.bootstrapServers(), 1, routes, RetryPolicy.EVENTS, state)
                        .with(kafka),
                new SimpleMeterRegistry(),
                Clock.systemUTC());
    }
}
