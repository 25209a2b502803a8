package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.payload.MapUpcaster;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

@RealParts
class WaitingPayloadsTest {
    record Remind(@JsonAlias("address") String email, boolean urgent, String note) {}

    @Test
    void namesWaitingCommandsThatAChangedTypeCannotRead(Stack stack) throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, payload) VALUES
                    ('added', '{"email": "s3cret"}'), ('added', '{}'), ('renamed', '{"mail": "s3cret", "urgent": true}'),
                    ('fits', '{"email": "a", "urgent": true, "note": null, "removed": 1}'),
                    ('fits', '{"address": "a", "urgent": true}'), ('upcast', '{"email": "a"}'), ('foreign', '1')""");
        Handlers.Builder handlers =
                Handlers.builder().add(MapUpcaster.of("upcast", 1, json -> json.put("urgent", true)));
        for (String name : List.of("added", "renamed", "fits", "upcast")) {
            handlers.add(CommandHandler.of(name, Remind.class, (_, _) -> Result.success()));
        }
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            assertThat(WaitingPayloads.problems(connection, TableNames.DEFAULT, handlers.build()))
                    .noneMatch(problem -> problem.contains("s3cret"))
                    .satisfiesExactly(
                            added -> assertThat(added).contains("name=added", "missing or null in field urgent"),
                            renamed -> assertThat(renamed).contains("name=renamed", "field mail is not read"));
        }
    }
}
