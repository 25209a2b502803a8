package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

/** The kit inserts an external handler's answer as an executor does. */
@RealParts
class AnswerTest {

    @TailraceEvent("bank.charged")
    record Charged(long cents) {}

    @Test
    void answerExistsOnlyIfItsCommandHasCompleted(Stack stack) throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        stack.execute("ALTER TABLE tailrace.outbox ADD CHECK (payload->>'cents' <> '2')");
        Handlers handlers = Handlers.of(ExternalHandler.of("charge", Long.class, (cents, command) -> {
            command.publish(new Charged(cents));
            return cents == 1 ? Result.failure("no answer") : Result.success();
        }));
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            TailraceTesting testing = TailraceTesting.on(connection, handlers);

            Run failed = testing.run(Command.of("charge").json("1"));
            Run refused = testing.run(Command.of("charge").json("2"));
            Run completed = testing.run(Command.of("charge").json("3"));

            assertThat(failed.outcome()).isEqualTo(Run.Outcome.FAILED);
            assertThat(refused.reason()).contains(Reason.ANSWER_REFUSED);
            assertThat(completed.outcome()).isEqualTo(Run.Outcome.COMPLETED);
            assertThat(testing.published(Charged.class)).containsExactly(new Charged(3));
        }
    }
}
