package io.tailrace.testing.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.client.TailraceClient;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.jdbc.JoiningDataSource;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("servers")
class JoinedLibraryTest {

    @Test
    void joiningDataSourceLendsTheTestsConnection() throws SQLException {
        TestDatabase database = TestDatabase.create();
        var joining = new JoiningDataSource(database.dataSource());
        var bill = CommandHandler.of("bill", Integer.class, (cents, _) -> {
            try (var lent = joining.getConnection();
                    var insert = lent.createStatement()) {
                insert.execute("INSERT INTO invoice VALUES (" + cents + ")");
            }
            return cents < 0 ? Result.rejected("negative") : Result.success();
        });
        try (var connection = database.begin();
                var statement = connection.createStatement()) {
            // Only this connection sees the table.
            statement.execute("CREATE TABLE invoice (cents int)");
            var tailrace = TailraceTesting.on(
                    connection,
                    Handlers.builder().add(bill).transactions(joining).build());
            var commands = TailraceClient.create().commands();
            commands.schedule(connection, Command.of("bill").json("-5"));
            commands.schedule(connection, Command.of("bill").json("7"));

            assertThat(tailrace.drain()).map(Run::outcome).containsExactly(Run.Outcome.DEAD, Run.Outcome.COMPLETED);
            var sum = statement.executeQuery("SELECT sum(cents) FROM invoice");
            sum.next();
            assertThat(sum.getInt(1)).isEqualTo(7);
        }
    }
}
