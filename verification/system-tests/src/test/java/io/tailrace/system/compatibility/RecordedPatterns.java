package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Leaves a recorded installation with an ended pattern, a moved one, one that waits for its move, and an event that is set
 * aside, and checks in a restored one that each still holds. All events have one ordering key. It runs executors of its
 * own, and needs the engine and the router running. Not thread-safe.
 */
final class RecordedPatterns {

    /** Covers the two minutes for which a name waits for a handler. */
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    private static final String KEPT = "parcel.packed";
    private static final String SET_ASIDE = "parcel.lost";
    private static final String ENDED = "parcel.weighed";
    private static final String MOVED = "parcel.sent";
    private static final String WAITING = "parcel.taxed";

    private static final String DISPATCH = "dispatch";
    private static final String MAIL = "mail";
    private static final String CUSTOMS = "customs";
    private static final String OPEN_MOVE = "subscriptions rename dispatch customs --pattern " + WAITING;

    record Parcel(int n) {}

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedPatterns(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    static PipelineSettings settings(PipelineSettings settings) {
        return settings.route("parcel.*");
    }

    void create() throws SQLException {
        try (CommandExecutor first = executor(handlers(KEPT, SET_ASIDE, ENDED, MOVED, WAITING))) {
            first.start();
            publish(MOVED, 1);
            awaitHandled("dispatch 1");
        }
        try (CommandExecutor second = executor(withMovedHandlers(KEPT))) {
            second.start();
            publish(SET_ASIDE, 2);
            publish(ENDED, 3);
            publish(KEPT, 4);
            await("both events are set aside").atMost(TIMEOUT.multipliedBy(2)).until(() -> deadLetters() == 2);
            awaitHandled("dispatch 1", "dispatch 4");
        }
        publish(MOVED, 5);
        publish(WAITING, 6);
        pipeline.run("subscriptions forget dispatch --by tester --pattern " + ENDED);
        pipeline.run("subscriptions rename dispatch mail --by tester --pattern " + MOVED);
    }

    void assertEachPatternContinues() throws SQLException {
        assertThat(pipeline.run("status")).contains(OPEN_MOVE, "of " + SET_ASIDE + " is set aside in dispatch");
        assertThat(pipeline.run(OPEN_MOVE + " -o json")).contains("\"pattern\"", "\"deliveries\"", "\"moved\"");
        try (CommandExecutor third = executor(withMovedHandlers(KEPT, SET_ASIDE))) {
            third.start();
            publish(ENDED, 7);
            publish(MOVED, 8);
            publish(KEPT, 9);
            awaitHandled("mail 5", "customs 6", "mail 8", "dispatch 9");
            pipeline.run("dlq replay --channel dispatch --reason handler-missing --name " + SET_ASIDE);
            awaitHandled("mail 5", "customs 6", "mail 8", "dispatch 9", "dispatch 2");
        }
        assertThat(handled).containsSubsequence("mail 5", "mail 8");
        assertThat(app.queryString(
                        "SELECT string_agg(status, ' ') FROM tailrace.delivery WHERE event_name = '" + ENDED + "'"))
                .as("the ended pattern's events, of which only the first was taken")
                .isEqualTo("CANCELLED");
    }

    private int deadLetters() {
        return pipeline.deadLetters().list(DISPATCH, DeadLetterFilter.ALL).size();
    }

    private void publish(String name, int n) throws SQLException {
        app.insertEvent(name, "parcel", n);
    }

    private void awaitHandled(String... expected) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(handled).containsExactlyInAnyOrder(expected));
    }

    private CommandExecutor executor(Handlers.Builder handlers) {
        return new CommandExecutor(
                pipeline.config(settings -> settings.without("subscriptions").without("inbound")),
                handlers.build(),
                new SimpleMeterRegistry(),
                Clock.systemUTC());
    }

    private Handlers.Builder withMovedHandlers(String... ofDispatch) {
        return handlers(ofDispatch).add(handler(MAIL, MOVED)).add(handler(CUSTOMS, WAITING));
    }

    private Handlers.Builder handlers(String... ofDispatch) {
        Handlers.Builder handlers = Handlers.builder();
        for (String pattern : ofDispatch) {
            handlers.add(handler(DISPATCH, pattern));
        }
        return handlers;
    }

    private EventHandler handler(String subscription, String pattern) {
        return EventHandler.of(subscription, pattern, Parcel.class, (parcel, _) -> {
            handled.add(subscription + " " + parcel.n());
            return Result.success();
        });
    }
}
