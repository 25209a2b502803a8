package io.tailrace.operations.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.operations.work.PendingCommands.Pending;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.ReadCounts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class PendingCommandsTest {

    @Test
    void countsAndListsEachStateWithOnlySelectRights(Stack stack) throws Exception {
        TableFixture table = TableFixture.on(stack);
        table.insertCommand(1, "PENDING", null, "now() - interval '2 hours'");
        table.insertCommand(2, "PENDING", null, "now() - interval '3 hours'");
        table.setPlace(1, "k", 1);
        table.setPlace(2, "k", 2);
        table.insertCommand(3, "PENDING", null, "'infinity'");
        table.insertCommand(4, "PENDING", null, "'-infinity'");
        table.insertCommand(5, "PENDING", null, "now()");
        table.updateCommand(5, "claimed_until = now() + interval '1 hour'");
        table.insertCommand(6, "COMPLETED", "1 hour", "now()");
        String role = stack.database() + "_reader";
        stack.execute(
                "CREATE ROLE " + role + " LOGIN",
                "GRANT USAGE ON SCHEMA tailrace TO " + role,
                "GRANT SELECT ON tailrace.internal_command TO " + role);
        SourceConfig owner = table.config.source();
        SourceConfig reader = new SourceConfig(
                owner.host(), owner.port(), owner.database(), role, owner.password(), owner.sslMode(), owner.tables());
        PendingCommands commands = new PendingCommands(reader, Duration.ofMinutes(1));

        try (Connection worker = stack.connect()) {
            worker.setAutoCommit(false);
            Sql.run(worker, "SELECT FROM tailrace.internal_command WHERE run_at = '-infinity' FOR UPDATE");

            assertThat(commands.countByName().items()).singleElement().satisfies(name -> {
                assertThat(RowState.PENDING.stream().map(name.counts()::count))
                        .containsExactly(1L, 2L, 1L, 0L, 1L, 0L, 0L);
                assertThat(name.lateness().toHours()).isEqualTo(2);
            });
        }
        table.insertCommand(7, "DEAD", null, "now()");
        table.insertCommand(8, "DEAD", null, "now()");
        table.insertCommand(9, "CANCELLED", "1 hour", "now()");
        assertThat(commands.countWithFinished(Optional.empty()).items())
                .flatExtracting(PendingCommandsTest::pendingDeadAndCompleted)
                .containsExactly(5L, 2L, 1L);
        assertThat(commands.list("mail", Optional.of("k"), Optional.empty(), Optional.empty())
                        .items())
                .extracting(Pending::state)
                .containsExactly(RowState.BLOCKED, RowState.DUE);
        assertThat(commands.list("mail", Optional.empty(), Optional.empty(), Optional.of(RowState.SCHEDULED))
                        .items())
                .extracting(row -> row.id().toString())
                .containsExactly(TableFixture.id(3));
        table.updateCommand(2, "tenant_id = 'north'");
        table.updateCommand(3, "tenant_id = 'south'");
        assertThat(commands.list("mail", Optional.empty(), Optional.of("north"), Optional.empty())
                        .items())
                .extracting(row -> row.id() + " " + row.tenant().orElseThrow())
                .containsExactly(TableFixture.id(2) + " north");
        table.updateCommand(7, "tenant_id = 'north'");
        assertThat(commands.countByName(Optional.of("north")).items())
                .extracting(name -> name.counts().count(CommandInfo.Status.PENDING))
                .containsExactly(1L);
        assertThat(commands.countWithFinished(Optional.of("north")).items())
                .flatExtracting(PendingCommandsTest::pendingDeadAndCompleted)
                .containsExactly(1L, 1L, 0L);
        String timeout =
                OperatorDatabase.forConsole(reader).one("reading", "SHOW statement_timeout", row -> row.getString(1));
        assertThat(timeout).isEqualTo("2s");
    }

    @Test
    void surveyOfALargeTableMarksWhatItEstimates(Stack stack) throws Exception {
        SourceConfig source = TableFixture.on(stack).config.source();
        // Five rows fill a page.
        String insert = """
                INSERT INTO tailrace.internal_command (command_name, status, last_error)
                SELECT 'mail', '%s', repeat('x', 1400) FROM generate_series(1, %s)""";
        stack.execute(insert.formatted("PENDING", 3), insert.formatted("DEAD", 2), insert.formatted("COMPLETED", 100));
        PendingCommands commands = new PendingCommands(source, Duration.ofMinutes(1));
        assertThat(commands.survey().estimated()).isEmpty();
        assertThat(commands.survey().counts()).isEqualTo(new CommandAdmin(source).count(Optional.empty()));

        stack.execute(insert.formatted("COMPLETED", 39_900));
        PendingCommands.Survey whole = commands.survey();
        assertThat(whole.estimated()).containsExactlyInAnyOrder(Status.COMPLETED, Status.CANCELLED);
        assertThat(whole.counts().count(Status.PENDING)).isEqualTo(3);
        assertThat(whole.counts().count(Status.DEAD)).isEqualTo(2);
        assertThat(whole.counts().count(Status.COMPLETED)).isBetween(36_000L, 44_000L);

        stack.execute(insert.formatted("PENDING", 1));
        long reads = ReadCounts.during(stack, "tailrace.internal_command", () -> {
            PendingCommands.Survey cut = new PendingCommands(source, Duration.ZERO).survey();
            assertThat(cut.names().isComplete()).isFalse();
            assertThat(cut.estimated()).containsExactlyInAnyOrder(Status.values());
            assertThat(cut.counts().count(Status.PENDING)).isPositive();
        });
        assertThat(reads).isLessThan(20_000);
    }

    private static List<Long> pendingDeadAndCompleted(PendingCommands.NameCounts name) {
        return Stream.of(CommandInfo.Status.PENDING, CommandInfo.Status.DEAD, CommandInfo.Status.COMPLETED)
                .map(name.counts()::count)
                .toList();
    }

    @Test
    @Tag("long")
    void readsAMillionRowsWithinTheStatementTimeout(Stack stack) throws Exception {
        SourceConfig source = TableFixture.on(stack).config.source();
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, ordering_key, place, hold, run_at)
                SELECT lpad(to_hex(n), 32, '0')::uuid, CASE WHEN n = 1 THEN 'rare' ELSE 'mail' END, 'k' || n % 1000,
                    CASE WHEN n % 10 = 0 THEN n END, CASE WHEN n % 10 = 0 THEN 'mail' END, now() + n % 2 * interval '1 day'
                FROM generate_series(1, 1000000) n""", "ANALYZE tailrace.internal_command");
        PendingCommands commands = new PendingCommands(source, Duration.ofMinutes(5));

        var all = commands.countByName();
        assertThat(all.isComplete()).isTrue();
        assertThat(all.items())
                .extracting(name -> name.counts().count(CommandInfo.Status.PENDING))
                .containsExactly(999_999L, 1L);
        assertThat(commands.list("mail", Optional.empty(), Optional.empty(), Optional.empty())
                        .items())
                .hasSize(PendingCommands.MAX_ROWS);
        assertThat(new PendingCommands(source, Duration.ZERO).countByName().isComplete())
                .isFalse();
        PauseAdmin pauses = new PauseAdmin(source);
        pauses.pause("mail", "ops", "");
        assertThat(PauseAdmin.byChannel(
                                source,
                                List.of("commands"),
                                OperatorDatabase.forConsole(source),
                                OptionalInt.of(10_001))
                        .getOrDefault("commands", List.of())
                        .get(0)
                        .rows())
                .isEqualTo(10_001);
    }
}
