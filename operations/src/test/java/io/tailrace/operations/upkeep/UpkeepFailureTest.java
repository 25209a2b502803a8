package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that upkeep continues after a failure. */
@RealParts
class UpkeepFailureTest {

    private static final Duration NEVER = Duration.ofHours(1);
    private static final Rhythm SCHEDULE =
            new Rhythm(Duration.ZERO, Duration.ofMillis(100), Duration.ofMinutes(15), NEVER, NEVER);

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Tag("long")
    @Test
    void failingChannelDoesNotStopLaterChannels(Stack stack) throws Exception {
        TailraceConfig config = setUpOverdueEvent(stack);
        new DeadLetterFixture(config);
        LostRowReconcilerTest.commitInboxOffsets(stack, config, 0);
        stack.execute("ALTER TABLE tailrace.internal_command RENAME TO moved");

        runUntilSecondFailure(config, InstantSource.system());

        assertThat(registry.get("tailrace.upkeep.dispatched.rows").counter().count())
                .isPositive();
    }

    @Tag("long")
    @Test
    void retentionContinuesAfterUnreadableDeadLetterTopic(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        Duration week = Duration.ofDays(7);
        TailraceConfig config = tables.config.with(new RetentionConfig(week, week, week));
        new DeadLetterFixture(config);
        tables.insertEvent(1, "8 days");
        tables.insertCommand(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        stack.execute("DELETE FROM tailrace.dated_event");
        // The topics of this subscription do not exist.
        TailraceConfig broken = config.subscribing(List.of(new SubscriptionConfig("shipping", List.of("b.*"))));
        RetentionJob job = new RetentionJob(
                broken,
                new UpkeepMetrics(registry, "shop", broken.channels(), () -> true),
                InstantSource.system(),
                new TableScanner(new StopSignal()));

        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Connection connection = stack.connect()) {
            assertThatThrownBy(() -> job.runTurn(connection, week)).hasMessageContaining("shipping.dlq");
        }

        assertThat(tables.rows()).as("the event may have a dead letter").containsExactly(1);
    }

    @Test
    void overdueRowsAreReportedWhileKafkaDoesNotAnswer(Stack stack) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Connection connection = stack.connect()) {
            var timeouts = Map.of("request.timeout.ms", "200", "default.api.timeout.ms", "200");
            TailraceConfig config =
                    setUpOverdueEvent(stack).with(new KafkaConfig("127.0.0.1:" + silent.getLocalPort(), timeouts));
            var metrics = new UpkeepMetrics(registry, "shop", List.of("billing"), () -> true);
            var job = new LostRowReconciler(config, "billing", Duration.ofMinutes(15), metrics, InstantSource.system());

            assertThatThrownBy(() ->
                            LostRowReconciler.runPasses(List.of(job), connection, new TableScanner(new StopSignal())))
                    .isInstanceOf(KafkaException.class);

            assertThat(registry.get("tailrace.upkeep.overdue.rows").gauge().value())
                    .isOne();
        }
    }

    @Test
    void jobIsRetriedAfterAnError(Stack stack) throws Exception {
        runUntilSecondFailure(setUpOverdueEvent(stack), () -> {
            throw new StackOverflowError();
        });
    }

    private static TailraceConfig setUpOverdueEvent(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        tables.insertInbox("billing", 1, "k", 7, "NULL", 0);
        stack.execute("INSERT INTO tailrace.outbox (id, event_name, ordering_key)"
                + " SELECT event_id, event_name, ordering_key FROM tailrace.delivery");
        return tables.config.subscribing(List.of(new SubscriptionConfig("billing", List.of("a.*"))));
    }

    private void runUntilSecondFailure(TailraceConfig config, InstantSource clock) {
        try (Upkeep upkeep = new Upkeep(config, SCHEDULE, registry, clock)) {
            upkeep.start();
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> registry.get("tailrace.upkeep.failures")
                                    .tag("task", UpkeepMetrics.Job.RECONCILE.text())
                                    .counter()
                                    .count()
                            >= 2);
        }
    }
}
