package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.CommandWork;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.Wait;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The workloads of the growth benchmark whose handlers are external, or missing. */
final class HandlerCases {

    private static final String SUBSCRIPTION = "team";
    private static final String DEAD_LETTERS = "tailrace.router.dead.letters";
    private static final int FIRST_ROWS = 100;

    @TailraceEvent("sales.order-charged")
    public record Charged(String order) {}

    private record Subscriber(String subscription, Set<String> events) implements EventHandler {
        @Override
        public Result handle(EventContext event) {
            return Result.success();
        }
    }

    private HandlerCases() {}

    static void answers(GrowthTrial trial, int commands) throws Exception {
        calls(trial, commands, Map.of(), (_, command) -> {
            command.publish(new Charged(command.orderingKey().orElseThrow()));
            return Result.success();
        });
        long events = trial.sql.number("SELECT count(*) FROM tailrace.outbox");
        if (events != FIRST_ROWS + commands) {
            throw new IllegalStateException("%d commands have %d answers".formatted(FIRST_ROWS + commands, events));
        }
    }

    static void slowCalls(GrowthTrial trial, int commands) throws Exception {
        calls(trial, commands, Map.of("executor.external-workers", 256), (_, _) -> {
            Wait.millis(500);
            return Result.success();
        });
    }

    private static void calls(
            GrowthTrial trial, int commands, Map<String, ?> settings, ExternalHandler.Body<Object> call)
            throws Exception {
        Handlers handlers = Handlers.builder()
                .add(ExternalHandler.of(CommandWork.NAME, Object.class, call))
                .build();
        try (TailracePipeline pipeline = trial.pipeline(settings).withExecutor(handlers)) {
            pipeline.start();
            insert(trial, GrowthItem.COMMANDS, FIRST_ROWS);
            trial.await(pipeline, GrowthItem.PROCESSED, FIRST_ROWS);
            trial.measure("insert and call", () -> {
                insert(trial, GrowthItem.COMMANDS, commands);
                trial.await(pipeline, GrowthItem.PROCESSED, FIRST_ROWS + commands);
            });
        }
    }

    /** The first executor lacks the events' handler, and the second has it. The two minutes of their wait are not timed. */
    static void setAside(GrowthTrial trial, int events) throws Exception {
        Map<String, ?> settings =
                Map.of("subscriptions." + SUBSCRIPTION + ".events", List.of("sales.order-placed", "sales.other"));
        try (TailracePipeline pipeline = trial.pipeline(settings)) {
            pipeline.start();
            try (TailracePipeline lacking = executor(trial, settings, Set.of("sales.other"))) {
                lacking.start();
                trial.sql.execute("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.other', '{}')");
                trial.await(lacking, GrowthItem.PROCESSED, 1);
                insert(trial, GrowthItem.EVENTS, events);
                trial.await(pipeline, DEAD_LETTERS, 1);
                trial.measure("set aside", () -> trial.await(pipeline, DEAD_LETTERS, events));
            }
            try (TailracePipeline whole = executor(trial, settings, Set.of("sales.other", "sales.order-placed"))) {
                whole.start();
                trial.measure("replay and run", () -> {
                    trial.replayAll(SUBSCRIPTION);
                    trial.await(whole, GrowthItem.PROCESSED, events);
                });
            }
        }
    }

    private static TailracePipeline executor(GrowthTrial trial, Map<String, ?> settings, Set<String> events) {
        return new TailracePipeline(trial.process.servers(), trial.database, settings)
                .withExecutor(Handlers.builder()
                        .add(new Subscriber(SUBSCRIPTION, events))
                        .build());
    }

    private static void insert(GrowthTrial trial, String into, int rows) throws Exception {
        trial.sql.execute(GrowthItem.insert(into, "n", RowSql.PAYLOAD, rows));
    }
}
