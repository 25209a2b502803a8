package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.AbsentStandby;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** Tests the commit that carries the next claim. */
@RealParts
class ChainedCommitTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final CommandTable table = new CommandTable(TableNames.DEFAULT, Duration.ofMinutes(1));

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.ALL);
        // Otherwise the WAL writer would flush asynchronous commits almost at once.
        stack.execute("ALTER SYSTEM SET wal_writer_delay = '10s'", "SELECT pg_reload_conf()");
    }

    @AfterEach
    void resetServer(Stack stack) throws SQLException {
        stack.execute("ALTER SYSTEM RESET wal_writer_delay", "SELECT pg_reload_conf()");
    }

    @Test
    void commitIsFlushedAlthoughItsHandlerTurnsThatOff(Stack stack) throws Exception {
        ClaimRequest first = insert(stack, "a");
        ClaimRequest next = insert(stack, null);
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claim = table.claim(connection, first);
            Sql.run(connection, "SET LOCAL synchronous_commit = off");
            String written = text(connection, "SELECT pg_current_wal_insert_lsn()");

            assertThat(table.completeAndClaim(connection, claim, next)).isPresent();

            assertThat(Sql.isTrue(connection, "SELECT pg_current_wal_flush_lsn() > ?::pg_lsn", written))
                    .isTrue();
        }
    }

    @Test
    void commitIsInDoubtIfItsWaitForTheStandbyIsCancelled(Stack stack) throws Exception {
        ClaimRequest first = insert(stack, "a");
        ClaimRequest next = insert(stack, "b");
        try (AbsentStandby standby = new AbsentStandby(stack);
                Connection connection = ClaimDatabase.open(stack)) {
            FutureTask<?> commit =
                    new FutureTask<>(() -> table.completeAndClaim(connection, table.claim(connection, first), next));
            new Thread(commit).start();

            standby.endWait("tailrace.internal_command", "pg_cancel_backend");

            assertThat(commit).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("standby");
        }
    }

    @Test
    void errorOfNextClaimDiffersFromFailedCommit(Stack stack) throws Exception {
        ClaimRequest first = insert(stack, "a");
        ClaimRequest second = insert(stack, "b");
        stack.execute("CREATE TABLE once (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)");
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim violating = table.claim(connection, first);
            Sql.run(connection, "INSERT INTO once VALUES (1), (1)");
            assertThatThrownBy(() -> table.completeAndClaim(connection, violating, second))
                    .hasFieldOrPropertyWithValue("SQLState", "23505");
            connection.rollback();

            stack.execute("ALTER FUNCTION tailrace.claim_command RENAME TO gone");
            assertThatThrownBy(() ->
                            table.completeAndClaim(connection, table.claim(connection, first), second.withRevision(1)))
                    .hasFieldOrPropertyWithValue("SQLState", "08007");
            assertThat(isCompleted(stack, first)).isTrue();
        }
    }

    /** A pooler lends the backend to another client whenever no transaction is open. */
    @Test
    void nextTransactionBehindPoolerHasSettingsAndSameBackend(Stack stack) throws Exception {
        ClaimRequest first = insert(stack, "a");
        ClaimRequest second = insert(stack, "a");
        try (Connection driver = ClaimDatabase.open(stack)) {
            Sql.run(driver, "SET lock_timeout = '5s'");
            driver.commit();
            driver.unwrap(PGConnection.class).setPrepareThreshold(0);
            Connection pooled = (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (self, method, arguments) -> method.getName().equals("unwrap") && arguments[0] == Connection.class
                            ? self
                            : method.invoke(driver, arguments));

            Claim next = table.completeAndClaim(pooled, table.claim(pooled, first), second)
                    .orElseThrow();

            assertThat(next.verdict()).isEqualTo(Verdict.RUN);
            assertThat(text(driver, "SHOW lock_timeout")).isEqualTo("0");
            assertThat(table.completeAndCommit(pooled, next)).isTrue();
        }
    }

    private static String text(Connection connection, String sql) throws SQLException {
        return Sql.one(connection, sql, row -> row.getString(1));
    }

    private static boolean isCompleted(Stack stack, ClaimRequest row) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Sql.isTrue(
                    connection, "SELECT status = 'COMPLETED' FROM tailrace.internal_command WHERE id = ?", row.id());
        }
    }

    private static ClaimRequest insert(Stack stack, @Nullable String key) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Sql.one(
                    connection,
                    "INSERT INTO tailrace.internal_command (command_name, ordering_key) VALUES ('ship', ?) RETURNING id",
                    row -> request(row.getObject(1, UUID.class), key),
                    Sql.text(key));
        }
    }

    private static ClaimRequest request(UUID id, @Nullable String key) {
        return new ClaimRequest(id, "ns/db", key, new Place(1, 1), 0, OptionalLong.empty(), false, null);
    }
}
