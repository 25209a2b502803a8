package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.UnusableStateException;
import io.tailrace.router.decode.InputLimits;
import io.tailrace.router.flow.RouterContext;
import io.tailrace.router.flow.RowPolicies;
import io.tailrace.router.flow.TaskRouter;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.output.DeadLetterFormat;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.output.RecordRedactor;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.RoutingDecider;
import io.tailrace.router.routing.RoutingTable;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the router handles exceptions while it processes a record from each input topic. */
class RecordFailureTest {

    private final Topics topics = new Topics(new Namespace("shop"));
    private final List<OutgoingRecord> sent = new ArrayList<>();

    private Instant time = RouterTestDriver.START;
    private @Nullable RuntimeException planningError;
    private @Nullable RuntimeException sendError;

    @ParameterizedTest
    @CsvSource({
        "shop.raw.events, event, shop.events.dlq, dead, a",
        "shop.events.retry, replay, shop.events.dlq, dead, a",
        "shop.events.retry, control, shop.events.dlq, dead, shop.events.retry-0@7",
        "shop.raw.commands, command, shop.commands, bury, k",
        "shop.raw.commands, control, shop.commands.dlq, dead, shop.raw.commands-0@7",
        "shop.commands.retry, failed, shop.commands.dlq, dead, shop.commands.retry-0@7",
        "shop.commands.retry, dead, shop.commands.dlq, dead, a",
    })
    void exceptionDuringPlanningFailsOnlyCurrentRecord(
            String topic, String kind, String expectedTopic, String expectedKind, String expectedKey) {
        TaskRouter router = router();
        planningError = new IllegalStateException("a bug");
        router.process(record(topic, kind, "a"));
        assertThat(sent).hasSize(1);
        OutgoingRecord output = sent.get(0);
        assertThat(output.topic()).isEqualTo(expectedTopic);
        assertThat(output.key()).isEqualTo(Bytes.utf8(expectedKey));
        assertThat(output.headers().text(HeaderName.KIND)).contains(expectedKind);
        assertThat(output.headers().text(HeaderName.REASON)).contains("timer-error");
        assertThat(output.headers().text(HeaderName.ERROR_MESSAGE)).contains("a bug");
        assertThat(output.headers().text(HeaderName.CE_ID)).contains("a");

        // The lane is still consistent, and later records are processed.
        router.process(record("shop.commands.retry", "done", "a"));
        RawRecord next = record("shop.raw.events", "event", "b");
        router.process(next.with(next.headers().with(HeaderName.CE_PARTITIONKEY, "another")));
        assertThat(sent.get(1).topic()).isEqualTo("shop.events.sales");
    }

    @ParameterizedTest
    @CsvSource({
        "shop.raw.events, event",
        "shop.events.retry, replay",
        "shop.raw.commands, command",
        "shop.commands.retry, failed"
    })
    void kafkaAndStoreFailuresStopTask(String topic, String kind) {
        for (RuntimeException systemic : List.of(new TimeoutException("away"), new UnusableStateException("torn"))) {
            TaskRouter router = router();
            planningError = systemic;
            assertThatThrownBy(() -> router.process(record(topic, kind, "a"))).isSameAs(systemic);
            assertThat(sent).isEmpty();
        }
    }

    /** Writing a dead letter here would also commit the partly executed plan. */
    @ParameterizedTest
    @CsvSource({
        "shop.raw.events, event",
        "shop.events.retry, replay",
        "shop.raw.commands, command",
        "shop.raw.commands, control",
        "shop.commands.retry, failed",
        "shop.commands.retry, dead",
    })
    void anyExceptionDuringPlanExecutionStopsTask(String topic, String kind) {
        TaskRouter router = router();
        RuntimeException bug = new IllegalStateException("a bug");
        sendError = bug;
        assertThatThrownBy(() -> router.process(record(topic, kind, "a"))).isSameAs(bug);
        assertThat(sent).isEmpty();
    }

    /** The key must stop whether the row or the router caused the dead letter. */
    @Test
    void exceptionOnArrivalStopsKeyUnderStopRule() {
        RoutesConfig.Rule ledger =
                new RoutesConfig.Rule("sales.*", "shop.events.sales", false).with(OnDeadLetter.HALT_KEY);
        TaskRouter router = router(new RoutesConfig(RoutesConfig.Default.NONE, List.of(ledger)));
        planningError = new IllegalStateException("a bug");
        router.process(record("shop.raw.events", "event", "a", 7));
        router.process(record("shop.raw.events", "event", "b", 8));
        assertThat(sent).extracting(OutgoingRecord::topic).containsExactly("shop.events.dlq");

        RawRecord replay = record("shop.events.retry", "replay", "a", 1);
        planningError = new IllegalStateException("a bug");
        router.process(replay);
        assertThat(sent).extracting(OutgoingRecord::topic).containsExactly("shop.events.dlq", "shop.events.dlq");
        router.process(replay);
        assertThat(sent.subList(2, 4))
                .extracting(out -> out.headers().text(HeaderName.CE_ID).orElse(""))
                .containsExactly("a", "b");
    }

    /** The timer has removed the command from the store, so only the rejection keeps it from being forgotten. */
    @Test
    void exceptionOnDueCommandRejectsItOnceAndDispatchesTheNext() {
        TaskRouter router = router();
        Instant runAt = time.plusSeconds(10);
        router.process(scheduledCommand("a", 7, runAt));
        router.process(scheduledCommand("b", 8, runAt));
        assertThat(sent).isEmpty();

        time = runAt;
        planningError = new IllegalStateException("a bug");
        router.tick(15);
        router.tick(15);

        assertThat(sent)
                .extracting(out -> out.headers().text(HeaderName.CE_ID).orElse(""))
                .containsExactly("a", "b");
        assertThat(sent).extracting(OutgoingRecord::topic).containsOnly("shop.commands");
        assertThat(sent)
                .extracting(out -> out.headers().text(HeaderName.KIND).orElse(""))
                .containsExactly("bury", "command");
        assertThat(sent.get(0).headers().text(HeaderName.REASON)).contains("timer-error");
    }

    private static RawRecord scheduledCommand(String id, long offset, Instant runAt) {
        Headers headers = RouterTestDriver.rawHeaders(id, "ship-order", null, RecordKind.COMMAND).toBuilder()
                .put(HeaderName.NOT_BEFORE, runAt.toEpochMilli())
                .build();
        return new RawRecord("shop.raw.commands", 0, offset, Bytes.utf8("k"), Bytes.utf8("payload"), headers);
    }

    private TaskRouter router() {
        return router(new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()));
    }

    private TaskRouter router(RoutesConfig routes) {
        RouterContext dependencies = dependencies(routes);
        TaskRouter.Stores stores = new TaskRouter.Stores(
                new StreamsByteStore(store()),
                new StreamsByteStore(store()),
                new StreamsByteStore(store()),
                new StreamsByteStore(store()));
        return new TaskRouter(
                dependencies, stores, dependencies.metrics().registerTask(), this::send, FailureClassifier::isSystemic);
    }

    private RouterContext dependencies(RoutesConfig routes) {
        RetryPolicy retry = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(300), 5);
        RoutingTable compiled = RoutingTable.compile(routes, retry, topics, List.of(), new ArrayList<>());
        RoutingDecider decider = new RoutingDecider(() -> compiled, _ -> DestinationStatus.writable(1 << 20, 1));
        return new RouterContext(
                topics,
                List.of(),
                decider,
                new RowPolicies(
                        new InputLimits(RouterTestDriver.MAX_BYTES),
                        new RecordRedactor(Secrets.NONE, topics, RouterTestDriver.MAX_BYTES, true),
                        new DeadLetterFormat(2 << 20, false)),
                new RouterMetrics(new SimpleMeterRegistry(), InstantSource.system()),
                this::now,
                _ -> true);
    }

    /** Kafka Streams revives a corrupted task with the same processor and keeps its punctuators. */
    @Test
    void revivedTaskCancelsPreviousTimer() {
        MockProcessorContext<byte[], OutgoingRecord> context = new MockProcessorContext<>();
        for (String name : List.of("lane", "parked", "due", "past")) {
            KeyValueStore<org.apache.kafka.common.utils.Bytes, byte[]> store = Stores.keyValueStoreBuilder(
                            Stores.inMemoryKeyValueStore(name), Serdes.Bytes(), Serdes.ByteArray())
                    .withLoggingDisabled()
                    .build();
            store.init(context.getStateStoreContext(), store);
        }
        RouterProcessor processor =
                new RouterProcessor(dependencies(new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of())));
        processor.init(context);
        processor.init(context);
        assertThat(context.scheduledPunctuators())
                .extracting(punctuator -> punctuator.cancelled())
                .containsExactly(true, false);
    }

    private void send(OutgoingRecord record) {
        RuntimeException thrown = sendError;
        sendError = null;
        if (thrown != null) {
            throw thrown;
        }
        sent.add(record);
    }

    /** Throws the injected error once when called from a flow. Every flow reads the clock during planning. */
    private Instant now() {
        boolean isPlan = StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith("Flow")));
        RuntimeException thrown = planningError;
        if (thrown != null && isPlan) {
            planningError = null;
            throw thrown;
        }
        return time;
    }

    private static RawRecord record(String topic, String kind, String id) {
        return record(topic, kind, id, 7);
    }

    private static RawRecord record(String topic, String kind, String id, long offset) {
        Headers headers =
                RouterTestDriver.rawHeaders(
                                id, "sales.order", "k", RecordKind.of(kind).orElseThrow())
                        .toBuilder()
                        .put(HeaderName.SEQ, topic.contains(".raw.") ? "1" : "1:7")
                        .put(HeaderName.NOT_BEFORE, 0)
                        .put(HeaderName.WAIT, 0)
                        .put(HeaderName.TURN, 1)
                        .put(HeaderName.PLACE, "1:7")
                        .put(HeaderName.CONTROL, "run-now")
                        .build();
        return new RawRecord(topic, 0, offset, Bytes.utf8("k"), Bytes.utf8("payload"), headers);
    }

    private static KeyValueStore<org.apache.kafka.common.utils.Bytes, byte[]> store() {
        return Stores.inMemoryKeyValueStore("store").get();
    }
}
