package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.executor.Backlog.Mode;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.jdbc.PgStatement;

/** With the default settings, each commit in a backlog has the server's {@code synchronous_commit}. */
@RealParts
class DurableCommitTest {

    private static final int KEYS = 30;
    private static final int ROWS_OF_KEY = 3;

    @ParameterizedTest
    @EnumSource
    void rowsWithATransactionEach(Mode mode, Stack stack) throws Exception {
        try (Backlog backlog = backlog(stack, mode)) {
            backlog.runAtOnce(false);

            assertThat(CommitLevels.recorded(stack)).containsExactly("on");
        }
    }

    @ParameterizedTest
    @EnumSource
    void sharedTransactionsWhoseHandlerLowersTheLevel(Mode mode, Stack stack) throws Exception {
        try (Backlog backlog = backlog(stack, mode)) {
            backlog.usualScript = row -> {
                Sql.run(row.connection(), "SET LOCAL synchronous_commit = off");
                return Result.success();
            };
            backlog.runAtOnce(true);

            assertThat(CommitLevels.recorded(stack)).containsExactly("on");
        }
    }

    /** The pool closes a handler's forgotten statements when it gets the connection back. */
    @Test
    void workerThatChainsItsCommitsGivesBackItsConnection(Stack stack) throws Exception {
        try (Backlog backlog = new Backlog(stack, Mode.COMMANDS, defaultsWith(Map.of("workers", 1)))) {
            for (int key = 0; key < 200; key++) {
                backlog.send("key-" + key, 1, "north", "ann");
            }
            List<Statement> forgotten = new ArrayList<>();
            AtomicInteger mostOpen = new AtomicInteger();
            backlog.usualScript = row -> {
                forgotten.add(row.connection().createStatement().unwrap(PgStatement.class));
                int open = 0;
                for (Statement statement : forgotten) {
                    open += statement.isClosed() ? 0 : 1;
                }
                mostOpen.accumulateAndGet(open, Math::max);
                return Result.success();
            };
            backlog.runAtOnce(false);

            assertThat(mostOpen).hasValueBetween(1, 32);
        }
    }

    @Test
    void externalHandlersAndWebhooks(Stack stack) throws Exception {
        try (StubHttpServer endpoint = new StubHttpServer(_ -> StubHttpServer.status(204));
                ExecutorFixture shop = ExecutorFixture.open(
                        stack,
                        defaultsWith(Map.of(
                                "webhooks", Map.of("notify", Map.of("url", endpoint.url(), "allow-private", true)))))) {
            CommitLevels.record(stack);
            for (int i = 0; i < KEYS * ROWS_OF_KEY; i++) {
                shop.sendDue(i % 2 == 0 ? "notify" : "call", "key-" + i % KEYS);
            }
            ExternalHandler call = ExternalHandler.of("call", Object.class, (_, _) -> Result.success());
            shop.executor(shop.config, new SimpleMeterRegistry(), Handlers.of(call));
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED'", KEYS * ROWS_OF_KEY);

            assertThat(CommitLevels.recorded(stack)).containsExactly("on");
        }
    }

    private static Backlog backlog(Stack stack, Mode mode) throws SQLException {
        Backlog backlog = new Backlog(stack, mode, defaultsWith(Map.of()));
        CommitLevels.record(stack);
        for (int key = 0; key < KEYS; key++) {
            backlog.send("key-" + key, ROWS_OF_KEY, "north", "ann");
        }
        return backlog;
    }

    private static ExecutorConfig defaultsWith(Map<String, ?> executor) {
        return ConfigReader.readOrThrow(Map.of(
                        "namespace",
                        "shop",
                        "source",
                        Map.of("host", "127.0.0.1", "database", "shop", "user", "postgres"),
                        "kafka",
                        Map.of("bootstrap-servers", "127.0.0.1:9092"),
                        "executor",
                        executor))
                .executor();
    }
}
