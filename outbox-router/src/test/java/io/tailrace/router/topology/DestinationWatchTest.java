package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.router.decide.Destination;
import io.tailrace.router.observe.RouterMetrics;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** Tests destination monitoring and creation on a real broker, without a topology. */
@RealParts
class DestinationWatchTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final IntakeGate gate = new IntakeGate(new RouterMetrics(new SimpleMeterRegistry()));

    @Test
    void failedTopicCreationAffectsOnlyThatDestination(Stack stack) {
        String existing = stack.createTopic("existing", 1);
        String wanted = stack.namespace() + ".wanted";
        // Topic creation fails while brokers still respond, as when the controllers have no quorum.
        Admin away = stack.admin();
        away.close();
        try (Admin admin = stack.admin();
                DestinationWatch watch = watch(stack, admin, away)) {
            awaitState(watch, wanted, Destination.State.UNAVAILABLE);
            awaitState(watch, existing, Destination.State.WRITABLE);
            assertThat(gate.reason()).isEmpty();
            assertThat(watch.trouble())
                    .hasValueSatisfying(
                            what -> assertThat(what).contains(wanted).doesNotContain(existing));
        }
    }

    @Test
    void recreatesDeletedTopicOnlyWhenRowNeedsIt(Stack stack) throws Exception {
        String retired = stack.namespace() + ".retired";
        try (Admin admin = stack.admin();
                DestinationWatch watch = watch(stack, admin, admin)) {
            awaitState(watch, retired, Destination.State.WRITABLE);
            // Wait for another check, which clears the pending request for the first topic.
            awaitState(watch, stack.namespace() + ".second", Destination.State.WRITABLE);
            admin.deleteTopics(List.of(retired)).all().get();
            awaitState(watch, stack.namespace() + ".third", Destination.State.WRITABLE);
            awaitState(watch, stack.namespace() + ".fourth", Destination.State.WRITABLE);
            assertThat(stack.topics()).doesNotContain(retired);
            assertThat(watch.trouble()).isEmpty();

            awaitState(watch, retired, Destination.State.WRITABLE);
            assertThat(stack.topics()).contains(retired);
        }
    }

    private DestinationWatch watch(Stack stack, Admin admin, Admin maker) {
        TailraceConfig config = Configs.of(
                stack.namespace(),
                stack.bootstrapServers(),
                1,
                new RoutesConfig(RoutesConfig.Default.NONE, List.of()),
                RetryPolicy.EVENTS,
                Path.of("unused"));
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        return new DestinationWatch(
                admin,
                new DestinationWatch.Watched(List.of(), Optional.of(catalog::destination), stack.bootstrapServers()),
                new TopicKeeper(maker, stack.bootstrapServers(), true),
                new Membership(admin, config),
                gate,
                new RouterMetrics(new SimpleMeterRegistry()));
    }

    private static void awaitState(DestinationWatch watch, String topic, Destination.State state) {
        await().atMost(PATIENCE).until(() -> watch.of(topic).state() == state);
    }
}
