package io.tailrace.router.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.streams.RouterGroupMembership;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** Tests destination monitoring and creation on a real broker, without a topology. */
@RealParts
class DestinationMonitorTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final IntakeGate gate =
            new IntakeGate(new RouterMetrics(new SimpleMeterRegistry(), InstantSource.system()));

    @Test
    void failedTopicCreationAffectsOnlyThatDestination(Stack stack) {
        String existing = stack.createTopic("existing", 1);
        String wanted = stack.namespace() + ".wanted";
        // Topic creation fails while brokers still respond, as when the controllers have no quorum.
        Admin closedAdmin = stack.admin();
        closedAdmin.close();
        try (Admin admin = stack.admin();
                DestinationMonitor monitor = monitor(stack, admin, closedAdmin)) {
            awaitState(monitor, wanted, DestinationStatus.State.UNAVAILABLE);
            awaitState(monitor, existing, DestinationStatus.State.WRITABLE);
            assertThat(gate.pauseReason()).isEmpty();
            assertThat(monitor.describeUnavailable())
                    .hasValueSatisfying(description ->
                            assertThat(description).contains(wanted).doesNotContain(existing));
        }
    }

    @Test
    void recreatesDeletedTopicOnlyWhenRowNeedsIt(Stack stack) throws Exception {
        String retired = stack.namespace() + ".retired";
        try (Admin admin = stack.admin();
                DestinationMonitor monitor = monitor(stack, admin, admin)) {
            awaitState(monitor, retired, DestinationStatus.State.WRITABLE);
            // Wait for another check, which clears the pending request for the first topic.
            awaitState(monitor, stack.namespace() + ".second", DestinationStatus.State.WRITABLE);
            admin.deleteTopics(List.of(retired)).all().get();
            awaitState(monitor, stack.namespace() + ".third", DestinationStatus.State.WRITABLE);
            awaitState(monitor, stack.namespace() + ".fourth", DestinationStatus.State.WRITABLE);
            assertThat(stack.topics()).doesNotContain(retired);
            assertThat(monitor.describeUnavailable()).isEmpty();

            awaitState(monitor, retired, DestinationStatus.State.WRITABLE);
            assertThat(stack.topics()).contains(retired);
        }
    }

    /** Each attempt writes the waiting row to the store and its changelog again. */
    @Test
    void recheckDelayGrowsToOneSecondWhileDestinationIsUnchecked(Stack stack) {
        String unchecked = stack.namespace() + ".unchecked";
        Admin closedAdmin = stack.admin();
        closedAdmin.close();
        try (DestinationMonitor monitor = monitor(stack, closedAdmin, closedAdmin)) {
            assertThat(monitor.recheckDelayMillis(unchecked)).isEqualTo(10);
            assertThat(monitor.of(unchecked).state()).isEqualTo(DestinationStatus.State.UNKNOWN);

            await().atMost(TIMEOUT).until(() -> monitor.recheckDelayMillis(unchecked) >= 1_000);

            assertThat(monitor.recheckDelayMillis(unchecked)).isEqualTo(1_000);
        }
    }

    private DestinationMonitor monitor(Stack stack, Admin admin, Admin creationAdmin) {
        TailraceConfig config = RouterTestConfigs.of(
                stack.namespace(),
                stack.bootstrapServers(),
                1,
                new RoutesConfig(RoutesConfig.Default.NONE, List.of()),
                RetryPolicy.EVENTS,
                Path.of("unused"));
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        return new DestinationMonitor(
                admin,
                new DestinationMonitor.MonitoredTopics(
                        List.of(), _ -> Optional.empty(), catalog::destination, true, config.kafka()),
                new TopicProvisioner(creationAdmin, stack.bootstrapServers(), true),
                new DestinationRegistry(config),
                new RouterGroupMembership(admin, config)::checkCoordinator,
                gate,
                new RouterMetrics(new SimpleMeterRegistry(), InstantSource.system()));
    }

    private static void awaitState(DestinationMonitor monitor, String topic, DestinationStatus.State state) {
        await().atMost(TIMEOUT).until(() -> monitor.of(topic).state() == state);
    }
}
