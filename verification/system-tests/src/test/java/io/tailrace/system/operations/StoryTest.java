package io.tailrace.system.operations;

import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator who knows only a customer's key finds a fault, and mends it with the command that {@code trace} prints. */
@RealParts
@Tag("long")
class StoryTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    record Order(int n) {}

    @ParameterizedTest
    @ValueSource(strings = {"table", "message"})
    void fromAKeyToTheDeadCommandAndItsReplay(String mode, Stack stack) throws SQLException {
        AtomicBoolean isMended = new AtomicBoolean();
        Handlers handlers = Handlers.builder()
                .add(EventHandler.of("billing", "sales.order-placed", Order.class, (_, event) -> {
                    event.commands()
                            .schedule(
                                    event.connection(),
                                    Command.of("mail.confirm").json("{\"n\": 1}"));
                    return Result.success();
                }))
                .add(CommandHandler.of("mail.confirm", Order.class, (_, command) -> {
                    command.outbox()
                            .publish(
                                    command.connection(),
                                    Event.of("sales.confirmed").json("{}"));
                    return isMended.get() ? Result.success() : Result.rejected("mailbox \u001b[2J is full");
                }))
                .build();
        String topic = stack.createTopic("events.sales", 1);
        try (TestPipeline parts = TestPipeline.migrated(
                stack,
                settings -> settings.with("outbox.mode", mode)
                        .route("sales.*")
                        .subscription("billing", "sales.order-placed"))) {
            parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            parts.launch(PipelineStage.EXECUTOR, parts.newExecutor(handlers));
            stack.execute(
                    mode.equals("table")
                            ? "INSERT INTO tailrace.outbox (event_name, ordering_key, payload, tenant_id) VALUES ('sales.order-placed', 'customer-4711', '{\"n\": 1}', 'north')"
                            : "SELECT tailrace.emit('sales.order-placed', 'customer-4711', '{\"n\": 1}', tenant_id => 'north')");
            awaitCostly()
                    .atMost(TIMEOUT)
                    .until(() -> !parts.deadLetters().rowIds(Topics.COMMANDS).isEmpty());

            String stuck = awaitCostly()
                    .atMost(TIMEOUT)
                    .until(() -> parts.run("trace customer-4711"), text -> text.contains("Delivered to"));
            assertThat(stuck)
                    .doesNotContain("\u001b")
                    .containsSubsequence(
                            "2 rows, 1 stuck",
                            "Command mail.confirm",
                            "is full",
                            "event sales.order-placed",
                            "Delivered to " + topic,
                            "└ subscription billing",
                            "Completed",
                            "└ command mail.confirm",
                            "Dead letter");
            assertThat(parts.run("trace 4711", 1)).contains("was not found", "Searched the rows written since");

            String replay = stuck.lines()
                    .filter(line -> line.contains("dlq replay"))
                    .findFirst()
                    .orElseThrow()
                    .replaceAll(".*tailrace ", "");
            Instant replayedAt = Instant.now();
            parts.run(replay);
            awaitCostly()
                    .alias("the next dead letter")
                    .atMost(TIMEOUT)
                    .until(() -> parts.deadLetters()
                            .find(Topics.COMMANDS, field(stuck, "id"))
                            .flatMap(DeadLetter::failedAt)
                            .filter(replayedAt::isBefore)
                            .isPresent());
            assertThat(Instant.parse(field(stuck, "died"))).isBefore(replayedAt);
            assertThat(Instant.parse(field(parts.run("trace customer-4711"), "died")))
                    .isAfter(replayedAt);
            isMended.set(true);
            parts.run(replay);

            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(parts.run("trace customer-4711"))
                            .contains("3 rows in the searched time, all done", "│ └ event sales.confirmed"));
            assertThat(parts.run("rows --tenant north --status completed"))
                    .contains("mail.confirm")
                    .doesNotContain("sales.");
            assertThat(parts.run("rows --tenant south")).contains("No row matches");
        }
    }

    private static String field(String story, String name) {
        String label = "  " + name + " ";
        return story.lines()
                .filter(line -> line.startsWith(label))
                .findFirst()
                .orElseThrow()
                .substring(label.length())
                .strip();
    }
}
