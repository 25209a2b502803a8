package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.begin;
import static io.tailrace.client.ClientTestDatabase.claim;
import static io.tailrace.client.ClientTestDatabase.rows;
import static io.tailrace.client.ClientTestDatabase.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.CommandState.State;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Reason;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a command's state and its failure callback. The test plays the worker. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class OutcomesTest {

    private static final Origin ORIGIN = new Origin("north", "ann", "clerk", "request-1", "earlier", "00-trace");

    private static final Commands COMMANDS =
            TailraceClient.builder().origin(() -> ORIGIN).build().commands();

    private static final Command EXPORT =
            Command.of("export").key("k").json("{\"card\": 4111}").onDead("export-failed");

    private static final String XID = "pg_current_xact_id()::text::bigint";

    private static final String DIE = "stamp_dead('%s', 99, " + XID + ", 1, 1, 'rejected', 'card 4111', true)";

    private Stack stack;
    private Connection worker;
    private Connection caller;

    @BeforeEach
    void connect(Stack stack) throws SQLException {
        this.stack = stack;
        ClientTestDatabase.migrate(stack);
        worker = begin(stack);
        caller = begin(stack);
    }

    @AfterEach
    void close() throws SQLException {
        worker.close();
        caller.close();
    }

    @Test
    void readOnlyTransactionFollowsACommandWithoutLockingIt() throws Exception {
        UUID id = schedule(EXPORT);
        caller.setReadOnly(true);
        assertThat(COMMANDS.state(caller, UUID.randomUUID())).isEmpty();
        assertThat(state(id).state()).isEqualTo(State.WAITING);

        assertThat(claim(worker, id)).isEqualTo("RUN");
        assertThat(state(id).state()).isEqualTo(State.RUNNING);
        assertThat(COMMANDS.state(worker, id).map(CommandState::state))
                .as("to its own handler")
                .contains(State.RUNNING);
        worker.rollback();
        assertThat(state(id).state()).as("in the same transaction").isEqualTo(State.WAITING);

        finish("stamp_waiting('%s', 0, " + XID + ", 1, 1, NULL, 4102444800000, 'boom')", id);
        Optional<Instant> retry = Optional.of(Instant.parse("2100-01-01T00:00:00Z"));
        assertThat(state(id))
                .isEqualTo(new CommandState(State.WAITING, 1, false, Optional.empty(), retry, Optional.empty()));

        finish("complete_command('%s', 1, " + XID + ")", id);
        assertThat(state(id).state()).isEqualTo(State.COMPLETED);
        assertThat(state(id).dueAt()).isEmpty();
        assertThat(state(id).finishedAt()).isPresent();
        assertThat(inserted()).isEmpty();
    }

    @Test
    void runningJobSeesItsCancellationWhichInsertsNothing() throws Exception {
        UUID id = schedule(EXPORT);
        finish("begin_external('%s', 0, " + XID + ", 1, gen_random_uuid(), 3600000)", id);
        assertThat(state(id).state()).isEqualTo(State.RUNNING);
        assertThat(state(id).cancelRequested()).isFalse();
        stack.execute("UPDATE tailrace.internal_command SET claim_token = id, claimed_until = NULL");
        assertThat(state(id).state()).as("while its endpoint is still working").isEqualTo(State.RUNNING);

        COMMANDS.requestCancel(caller, id);
        caller.commit();
        assertThat(state(id).cancelRequested()).isTrue();

        finish("cancel_claimed('%s', " + XID + ", 1, 'boom')", id);
        assertThat(state(id).state()).isEqualTo(State.CANCELLED);
        assertThat(state(id).cancelRequested()).isFalse();
        assertThat(inserted()).isEmpty();
    }

    @Test
    void commandThatIsBeingChangedOrIsNeverDueWaits() throws Exception {
        UUID id = COMMANDS.schedule(caller, EXPORT, Instant.MAX);
        caller.commit();
        assertThat(state(id).dueAt()).isEmpty();

        COMMANDS.runNow(caller, id);

        assertThat(state(id).state()).isEqualTo(State.WAITING);
        assertThat(COMMANDS.state(worker, id).map(CommandState::state)).contains(State.WAITING);
    }

    @Test
    void deathCommitsWithOneCommandThatHasItsOriginButNoneOfItsData() throws Exception {
        UUID id = schedule(EXPORT.header("api-key", "s3cret").header("more-user-roles", "a\"b,c"));
        rows(worker, "SELECT tailrace." + DIE.formatted(id));
        worker.rollback();
        assertThat(inserted()).isEmpty();

        finish(DIE, id);
        finish(DIE, id);

        assertThat(rows(stack, """
                        SELECT command_name, ordering_key, payload::jsonb, headers::jsonb,
                            tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent
                        FROM tailrace.internal_command WHERE status = 'PENDING'""")).containsExactly("""
                        export-failed|null|{"id": "%1$s", "name": "export", "reason": "rejected", "attempts": 1}|\
                        {"more-user-roles": "a\\"b,c"}|north|ann|clerk|request-1|%1$s|00-trace""".formatted(id));
        assertThat(state(id).state()).isEqualTo(State.DEAD);
        assertThat(state(id).reason()).contains(Reason.REJECTED);
        assertThat(state(id).finishedAt()).isPresent();
    }

    @Test
    void replayedCommandThatDiesAgainInsertsAnother() throws Exception {
        UUID id = schedule(EXPORT);
        finish(DIE, id);
        finish("requeue_command('%s')", id);
        assertThat(state(id).reason()).isEmpty();

        finish("stamp_dead('%s', 999, " + XID + ", 1, 1, 'rejected', 'declined', false)", id);

        assertThat(inserted()).containsExactly("export-failed", "export-failed");
    }

    @Test
    void anyHeadersLetTheCommandDie() throws Exception {
        Map<String, List<String>> expected = Map.of(
                "{\"nul\": \"\\u0000\", \"tailrace.on-dead\": \"a\"}", List.of("a"),
                "{\"half\": \"\\ud800\", \"n\": 1,\n\"tailrace.on-dead\"\t:\"a.v2\"}", List.of("a.v2"),
                "{\"tailrace.on-dead\": \"no \\\"name\"}", List.of("no \\\"name"),
                "{\"text\": \"{\\\"tailrace.on-dead\\\": \\\"a\\\"}\"}", List.of(),
                "{\"x,\\\"tailrace.on-dead\": \"a\", \"tailrace-on-dead\": \"a\"}", List.of(),
                "{\"tailrace.on-dead\": \"\", \"b\": \"c\"}", List.of(),
                "{\"tailrace.on-dead\": null}", List.of(),
                "[\"tailrace.on-dead\", \"a\"]", List.of());
        for (Map.Entry<String, List<String>> each : expected.entrySet()) {
            UUID id = UUID.randomUUID();
            stack.execute(
                    "DELETE FROM tailrace.internal_command",
                    "INSERT INTO tailrace.internal_command (id, command_name, headers) VALUES ('%s', 'export', '%s')"
                            .formatted(id, each.getKey()));

            finish(DIE, id);

            assertThat(state(id).state()).isEqualTo(State.DEAD);
            assertThat(inserted()).as(each.getKey()).isEqualTo(each.getValue());
        }
    }

    @Test
    void passingErrorUndoesTheDeathAndALastingOneIsNoted() throws Exception {
        UUID id = schedule(EXPORT);
        String refuse = "CREATE OR REPLACE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS"
                + " $$ BEGIN RAISE %s USING MESSAGE = 's3cret'; END $$";
        stack.execute(
                refuse.formatted("deadlock_detected"),
                "CREATE TRIGGER refuse BEFORE INSERT ON tailrace.internal_command FOR EACH ROW EXECUTE FUNCTION refuse()");
        assertThatThrownBy(() -> finish(DIE, id)).hasMessageContaining("s3cret");
        worker.rollback();

        stack.execute(refuse.formatted("check_violation"));
        finish(DIE, id);

        assertThat(value(stack, "SELECT status, last_error FROM tailrace.internal_command"))
                .startsWith("DEAD|card 4111\nThe command export-failed of tailrace.on-dead was not inserted")
                .contains("23514")
                .doesNotContain("s3cret");
    }

    @Test
    void clientChecksTheNameAndTakesItFromAType() {
        @TailraceCommand(value = "export-failed", version = 2)
        record Failed(UUID id) {}

        assertThat(EXPORT.onDead(Failed.class)).isEqualTo(EXPORT.onDead("export-failed.v2"));
        assertThatThrownBy(() -> EXPORT.onDead("export failed")).hasMessageContaining("tailrace.on-dead");
    }

    private UUID schedule(Command command) throws SQLException {
        UUID id = COMMANDS.schedule(caller, command);
        caller.commit();
        return id;
    }

    private CommandState state(UUID id) throws SQLException {
        return COMMANDS.state(caller, id).orElseThrow();
    }

    private void finish(String call, UUID id) throws SQLException {
        rows(worker, "SELECT * FROM tailrace." + call.formatted(id));
        worker.commit();
    }

    private List<String> inserted() throws SQLException {
        return rows(stack, "SELECT command_name FROM tailrace.internal_command WHERE command_name <> 'export'");
    }
}
