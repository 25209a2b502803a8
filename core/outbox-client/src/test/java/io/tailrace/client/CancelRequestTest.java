package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.begin;
import static io.tailrace.client.ClientTestDatabase.claim;
import static io.tailrace.client.ClientTestDatabase.rows;
import static io.tailrace.client.ClientTestDatabase.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what becomes of a cancellation that arrives during a run. The test plays the worker. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class CancelRequestTest {

    private static final Commands COMMANDS = TailraceClient.create().commands();

    private Stack stack;
    private Connection worker;
    private Connection caller;
    private UUID id;

    @BeforeEach
    void schedule(Stack stack) throws SQLException {
        this.stack = stack;
        ClientTestDatabase.migrate(stack);
        worker = begin(stack);
        caller = begin(stack);
        id = COMMANDS.schedule(caller, command(OnDuplicate.REJECT));
        caller.commit();
    }

    @AfterEach
    void close() throws SQLException {
        worker.close();
        caller.close();
    }

    @Test
    void commandThatDoesNotRunIsCancelledAtOnce() throws Exception {
        assertThat(COMMANDS.requestCancel(caller, UUID.randomUUID())).isEqualTo(CancelResult.NOT_FOUND);
        assertThat(COMMANDS.requestCancel(caller, id)).isEqualTo(CancelResult.OK);
        caller.commit();

        assertThat(claim(worker, id)).isEqualTo("SETTLED");
        assertThat(COMMANDS.requestCancel(caller, id))
                .as("a finished command is locked, but does not run")
                .isEqualTo(CancelResult.NOT_PENDING);
    }

    @Test
    void successfulRunCompletesAndItsRequestIsDeleted() throws Exception {
        requestDuringRun();
        poll();
        assertThat(requests()).isEqualTo("1");

        finish("complete_command('%s', 0, pg_current_xact_id()::text::bigint)");
        poll();

        assertThat(status()).isEqualTo("COMPLETED");
        assertThat(requests()).isEqualTo("0");
    }

    @Test
    void nextClaimCancelsInsteadOfRunning() throws Exception {
        requestDuringRun();
        worker.rollback();

        assertThat(claim(worker, id)).isEqualTo("SETTLED");
        worker.commit();
        assertThat(status()).isEqualTo("CANCELLED");
    }

    @Test
    void pollCancelsARetryEvenIfTheRequestCommitsAfterTheStamp() throws Exception {
        assertThat(claim(worker, id)).isEqualTo("RUN");
        try (Connection undone = begin(stack)) {
            assertThat(COMMANDS.requestCancel(undone, id)).isEqualTo(CancelResult.REQUESTED);
            assertThat(COMMANDS.requestCancel(caller, id))
                    .as("requests do not wait for each other")
                    .isEqualTo(CancelResult.REQUESTED);
            undone.rollback();
        }
        finish("stamp_waiting('%s', 0, pg_current_xact_id()::text::bigint, 1, 1, 3600000, NULL, 'boom')");
        poll();
        assertThat(status()).isEqualTo("PENDING");

        caller.commit();
        poll();

        assertThat(value(stack, "SELECT status, attempts, last_error FROM tailrace.internal_command"))
                .isEqualTo("CANCELLED|1|boom");
        assertThat(requests()).isEqualTo("0");
    }

    @Test
    void pollLeavesALeaseToItsWorkerEvenIfItHasExpired() throws Exception {
        stack.execute(
                "UPDATE tailrace.internal_command SET claim_token = gen_random_uuid(), claimed_until = now() + interval '1 hour'");
        assertThat(COMMANDS.requestCancel(caller, id)).isEqualTo(CancelResult.REQUESTED);
        caller.commit();
        poll();
        stack.execute("UPDATE tailrace.internal_command SET claimed_until = now() - interval '1 hour'");
        poll();
        assertThat(claim(worker, id)).isEqualTo("EXPIRED");
        worker.commit();

        poll();
        assertThat(status()).isEqualTo("CANCELLED");
    }

    @Test
    void lateRequestDoesNotCancelAReplay() throws Exception {
        assertThat(claim(worker, id)).isEqualTo("RUN");
        assertThat(COMMANDS.requestCancel(caller, id)).isEqualTo(CancelResult.REQUESTED);
        finish("stamp_dead('%s', 0, pg_current_xact_id()::text::bigint, 1, 1, 'rejected', 'no', false)");
        caller.commit();

        assertThat(value(stack, "SELECT tailrace.requeue_command('" + id + "')"))
                .isEqualTo("OK");
        poll();

        assertThat(status()).isEqualTo("PENDING");
    }

    @Test
    void requestDoesNotCancelALaterCommandWithTheSameId() throws Exception {
        requestDuringRun();
        worker.rollback();
        stack.execute(
                "DELETE FROM tailrace.internal_command",
                "INSERT INTO tailrace.internal_command (id, command_name) VALUES ('" + id + "', 'mail')");

        poll();

        assertThat(status()).isEqualTo("PENDING");
        assertThat(requests()).isEqualTo("0");
    }

    @Test
    void noModeReliesOnACommandThatWillBeCancelled() throws Exception {
        requestDuringRun();
        assertThatThrownBy(() -> COMMANDS.schedule(caller, command(OnDuplicate.IGNORE)))
                .isInstanceOfSatisfying(
                        DuplicateCommandException.class,
                        duplicate -> assertThat(duplicate.running()).isTrue());
        worker.rollback();

        for (OnDuplicate mode : OnDuplicate.values()) {
            assertThat(COMMANDS.schedule(caller, command(mode))).as("%s", mode).isNotEqualTo(id);
            caller.rollback();
        }
    }

    private void requestDuringRun() throws SQLException {
        assertThat(claim(worker, id)).isEqualTo("RUN");
        assertThat(COMMANDS.requestCancel(caller, id)).isEqualTo(CancelResult.REQUESTED);
        assertThat(COMMANDS.requestCancel(caller, id)).isEqualTo(CancelResult.REQUESTED);
        assertThat(COMMANDS.cancel(caller, id)).isEqualTo(CommandChange.RUNNING);
        caller.commit();
    }

    private void finish(String call) throws SQLException {
        rows(worker, "SELECT * FROM tailrace." + call.formatted(id));
        worker.commit();
    }

    private void poll() throws SQLException {
        stack.execute("SELECT tailrace.wake_held(100)");
    }

    private String status() throws SQLException {
        return value(stack, "SELECT status FROM tailrace.internal_command");
    }

    private String requests() throws SQLException {
        return value(stack, "SELECT count(*) FROM tailrace.cancel_request");
    }

    private static Command command(OnDuplicate mode) {
        return Command.of("mail").key("k").dedup("welcome:7", mode);
    }
}
