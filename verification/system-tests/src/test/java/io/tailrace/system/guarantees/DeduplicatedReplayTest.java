package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ways to free a key that a deduplicated command stops, after the application has asked for its work again. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class DeduplicatedReplayTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final Pattern DISCARD = Pattern.compile("tailrace (dlq discard [0-9a-f-]{36})");

    record Sync(String key, String step) {}

    private final Map<String, List<String>> handled = new ConcurrentHashMap<>();
    private volatile boolean isMended;

    private TestApplication app;
    private TestPipeline pipeline;

    @BeforeEach
    void start(Stack stack) throws SQLException {
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(stack, settings -> settings.with("topics.partitions", "2"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        pipeline.launch(
                PipelineStage.EXECUTOR,
                pipeline.newExecutor(Handlers.builder()
                        .add(CommandHandler.of("sync", Sync.class, (sync, _) -> handle(sync)))
                        .build()));
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    void everyKindOfReplayFreesTheKeyOrSaysWhatDoes(@TempDir Path directory) throws Exception {
        Map<String, String> dead = new HashMap<>();
        List<String> keys = List.of("replace", "ignore", "reject", "queue", "steps", "corrected", "apart");
        for (String key : keys) {
            dead.put(key, schedule(key, key, "first"));
        }
        await().atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().rowIds("commands").containsAll(dead.values()));
        for (String key : keys.subList(0, 6)) {
            schedule(key, key, "second");
        }
        isMended = true;

        pipeline.run("dlq replay --steps --key steps");
        awaitHandled("steps", "first", "second");

        Path file = Files.writeString(directory.resolve("payload.json"), payload("corrected", "right"));
        pipeline.run("dlq replay %s --payload-file %s".formatted(dead.get("corrected"), file));
        awaitHandled("corrected", "right", "second");

        // This duplicate has another ordering key, and is not due.
        String pending = app.queryString("""
                SELECT scheduled FROM tailrace.schedule_command('sync', 'apart', run_at => now() + interval '1 day',
                    ordering_key => 'elsewhere', tenant_id => 'north')""");
        schedule("another", "apart", "later");
        String id = dead.get("apart");
        assertThat(pipeline.runFailing("commands requeue " + id)).contains("duplicate", "tailrace dlq discard " + id);
        assertThat(pipeline.runFailing("dlq replay --dry-run " + id)).contains("duplicate", pending);
        String printed = pipeline.runFailing("dlq replay --all");
        for (String mode : keys.subList(0, 4)) {
            awaitHandled(mode, "first", "second");
        }

        assertThat(printed).contains(pending);
        pipeline.run(
                DISCARD.matcher(printed).results().findFirst().orElseThrow().group(1));
        awaitHandled("apart", "later");
    }

    /** The dedup key names the mode, or else the mode is replace. */
    private String schedule(String dedupKey, String orderingKey, String step) throws SQLException {
        String mode = List.of("ignore", "reject", "queue").contains(dedupKey) ? dedupKey : "replace";
        return app.queryString("""
                SELECT scheduled FROM tailrace.schedule_command('sync', '%s', '%s', ordering_key => '%s', payload => '%s',
                    tenant_id => 'north')""".formatted(dedupKey, mode, orderingKey, payload(orderingKey, step)));
    }

    private static String payload(String key, String step) {
        return "{\"key\": \"%s\", \"step\": \"%s\"}".formatted(key, step);
    }

    private Result handle(Sync sync) {
        if (!isMended) {
            return Result.rejected("the partner refuses");
        }
        handled.computeIfAbsent(sync.key(), _ -> new CopyOnWriteArrayList<>()).add(sync.step());
        return Result.success();
    }

    private void awaitHandled(String key, String... steps) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(handled.get(key)).containsExactly(steps));
    }
}
