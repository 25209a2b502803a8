package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.client.CommandState;
import io.tailrace.client.TailraceCommand;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@RealParts
class OnDeadTest {

    @TailraceCommand("export-failed")
    record ExportFailed(UUID id, String name, String reason, int attempts) {}

    @ParameterizedTest
    @ValueSource(strings = {"", "2001-01-01T00:00:00Z", "2101-01-01T00:00:00Z"})
    void drainRunsTheCommandForADeathAtAnyTimeOfTheClock(String time, Stack stack) throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        List<ExportFailed> failures = new ArrayList<>();
        Handlers handlers = Handlers.of(
                CommandHandler.of("export", Object.class, (_, _) -> Result.failure("no disk")),
                CommandHandler.of("export-failed", ExportFailed.class, (failure, _) -> {
                    failures.add(failure);
                    return Result.success();
                }));
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            TailraceTesting testing = TailraceTesting.on(connection, handlers);
            if (!time.isEmpty()) {
                testing.setClock(Instant.parse(time));
            }
            UUID id = testing.run(Command.of("export").json("{}").maxAttempts(2).onDead(ExportFailed.class))
                    .id();
            assertThat(testing.commandState(id).map(CommandState::state)).contains(CommandState.State.WAITING);
            testing.run(id);

            testing.drain();

            assertThat(failures).containsExactly(new ExportFailed(id, "export", "retries-exhausted", 2));
            assertThat(testing.commandState(id).flatMap(CommandState::reason)).contains(Reason.RETRIES_EXHAUSTED);
        }
    }
}
