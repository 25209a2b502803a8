package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.begin;
import static io.tailrace.client.ClientTestDatabase.rows;
import static io.tailrace.client.ClientTestDatabase.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the replay of a dead command that stops its ordering key, after the application has asked for its work again. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class ReplayedDuplicateTest {

    private static final List<String> MODES = List.of("replace", "ignore", "reject", "queue");

    private Stack stack;

    @BeforeEach
    void migrate(Stack given) throws SQLException {
        stack = given;
        ClientTestDatabase.migrate(stack);
    }

    @Test
    void bothCommandsArePendingAndLaterCallsMeetTheNewerOne() throws Exception {
        for (String mode : MODES) {
            String dead = dead(mode, mode, "north");
            String newer = value(stack, "SELECT scheduled FROM " + call(mode, mode, mode, "north"));

            assertThat(replay(dead)).as(mode).isEqualTo("OK");
            assertThat(pending(mode)).containsExactly(dead, newer);

            String third = value(stack, "SELECT scheduled FROM " + call(mode, mode, mode, "north"));
            assertThat(third.equals(newer)).as(mode).isEqualTo(!mode.equals("replace"));
            assertThat(pending(mode)).containsExactly(dead, third);

            // An application that cancels by its key reaches its own latest request.
            assertThat(rows(stack, """
                            SELECT id, tailrace.cancel_command(id) FROM tailrace.internal_command
                            WHERE dedup_key = '%s' AND status = 'PENDING'""".formatted(mode))).containsExactly(third + "|OK");
        }
    }

    @Test
    void replayedCommandCanDieAndBeReplayedAgain() throws Exception {
        String dead = dead("sync", "k", "");
        String newer = value(stack, insert("sync", "k", ""));
        assertThat(replay(dead)).isEqualTo("OK");
        stop(dead);

        assertThat(replay(dead)).isEqualTo("OK");
        assertThat(pending("k")).containsExactly(dead, newer);
    }

    @Test
    void onlyADuplicateCostsTheDedupKey() throws Exception {
        String own = dead("sync", "k", "north");
        value(stack, insert("sync", "k", "south"));
        String shared = dead("tailrace.all:rates", "j", "north");
        value(stack, insert("tailrace.all:rates", "j", "south"));
        String stored = dead("tailrace.tenant:north:old", "i", "north");
        value(stack, insert("old", "i", "north"));

        assertThat(List.of(replay(own), replay(shared), replay(stored))).containsOnly("OK");
        assertThat(rows(stack, "SELECT id FROM tailrace.internal_command WHERE dedup_key IS NULL"))
                .containsExactlyInAnyOrder(shared, stored);
    }

    @Test
    void duplicateThatDoesNotWaitForTheDeadCommandRefusesTheReplay() throws Exception {
        String otherKey = dead("a", "k", "");
        value(stack, insert("a", "elsewhere", ""));
        String noKey = dead("b", "j", "");
        value(stack, insert("b", "j", "").replace("'j'", "NULL"));
        String skipped = dead("c", "i", "");
        value(stack, insert("c", "i", ""));
        value(stack, "SELECT tailrace.skip_command('" + skipped + "')");

        assertThat(List.of(replay(otherKey), replay(noKey), replay(skipped))).containsOnly("DUPLICATE");
        assertThat(rows(stack, "SELECT dedup_key FROM tailrace.internal_command WHERE status = 'DEAD'"))
                .containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void replayDoesNotWaitForADuplicateThatIsInUse() throws Exception {
        String dead = dead("sync", "k", "");
        value(stack, insert("sync", "k", ""));
        try (Connection caller = begin(stack);
                Connection operator = begin(stack)) {
            rows(caller, "SELECT * FROM " + call("sync", "replace", "k", ""));

            assertThat(rows(operator, "SELECT tailrace.requeue_command('" + dead + "')"))
                    .containsExactly("OK");
            operator.commit();
            caller.commit();
        }
        assertThat(pending("k")).hasSize(2).startsWith(dead);
    }

    @Test
    void duplicateThatCommitsDuringTheReplayCountsToo() throws Exception {
        String dead = dead("sync", "k", "");
        try (Connection caller = begin(stack)) {
            String newer = rows(caller, "SELECT scheduled FROM " + call("sync", "ignore", "k", ""))
                    .getFirst();
            FutureTask<String> replay = new FutureTask<>(() -> replay(dead));
            Thread.startVirtualThread(replay);
            await().atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .until(() -> !rows(
                                    caller,
                                    "SELECT FROM pg_locks WHERE NOT granted AND transactionid = pg_current_xact_id()::xid")
                            .isEmpty());
            caller.commit();

            assertThat(replay.get()).isEqualTo("OK");
            assertThat(pending("k")).containsExactly(dead, newer);
        }
    }

    private String dead(String dedupKey, String orderingKey, String tenant) throws SQLException {
        String id = value(stack, insert(dedupKey, orderingKey, tenant));
        stop(id);
        return id;
    }

    private void stop(String id) throws SQLException {
        stack.execute("UPDATE tailrace.internal_command SET status = 'DEAD', halts = true, place = 1 WHERE id = '" + id
                + "'");
    }

    private String replay(String id) throws SQLException {
        return value(stack, "SELECT tailrace.requeue_command('" + id + "')");
    }

    private List<String> pending(String orderingKey) throws SQLException {
        return rows(
                stack,
                "SELECT id FROM tailrace.internal_command WHERE status = 'PENDING' AND ordering_key = '%s' ORDER BY created_at"
                        .formatted(orderingKey));
    }

    private static String insert(String dedupKey, String orderingKey, String tenant) {
        return """
                INSERT INTO tailrace.internal_command (command_name, dedup_key, ordering_key, tenant_id)
                VALUES ('sync', '%s', '%s', '%s') RETURNING id""".formatted(dedupKey, orderingKey, tenant);
    }

    private static String call(String dedupKey, String mode, String orderingKey, String tenant) {
        return "tailrace.schedule_command('sync', '%s', '%s', ordering_key => '%s', tenant_id => '%s')"
                .formatted(dedupKey, mode, orderingKey, tenant);
    }
}
