package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;

/** The application's own connections quote rows in their errors, in forms that differ from the payload's. */
@RealParts
@Tag("ci")
class DatabaseErrorsTest {

    /** PostgreSQL shortens it, and the driver doubles its apostrophe. */
    private static final String TOKEN = "hush-hush-o'clock-" + "x".repeat(60);

    private static final List<String> WAYS = List.of("plain", "bytes", "batch", "deferred", "returned");

    record Store(String way, String token) {}

    @ImportAutoConfiguration({
        DataSourceAutoConfiguration.class,
        DataSourceTransactionManagerAutoConfiguration.class,
        TailraceAutoConfiguration.class,
        TailraceHandlersAutoConfiguration.class,
        TailraceRuntimeAutoConfiguration.class,
        TailraceAdaptersAutoConfiguration.class
    })
    static class Vault {
        private static final String INSERT = "INSERT INTO vault (token) VALUES (?)";

        private final JdbcTemplate jdbc;

        Vault(DataSource source) {
            this.jdbc = new JdbcTemplate(source);
        }

        @OnCommand(name = "open.store")
        Result storeWithoutSecrets(Store store) {
            return store(store);
        }

        @OnCommand(name = "vault.store")
        Result store(Store store) {
            byte[] bytes = store.token().getBytes(StandardCharsets.UTF_8);
            switch (store.way()) {
                case "plain" -> jdbc.update(INSERT, store.token());
                case "bytes" -> jdbc.update("INSERT INTO vault (bytes) VALUES (?)", (Object) bytes);
                case "batch" -> jdbc.batchUpdate(INSERT, List.<Object[]>of(new Object[] {store.token()}));
                case "deferred" -> jdbc.update("INSERT INTO vault (bytes, owner) VALUES (?, 1), (?, 1)", bytes, bytes);
                default -> {
                    try {
                        jdbc.update(INSERT, store.token());
                    } catch (DataAccessException e) {
                        return Result.failure("cannot store it: " + e.getMessage());
                    }
                }
            }
            return Result.success();
        }
    }

    @Test
    void errorsOfARowWithSecretsQuoteNoValueAndOthersStayWhole(Stack stack, @TempDir Path state) throws Exception {
        TailraceTemplateTest.migrate(stack);
        stack.execute(
                "CREATE TABLE vault (token text, bytes bytea UNIQUE DEFERRABLE INITIALLY DEFERRED, owner int NOT NULL)");
        try (var context = new SpringApplicationBuilder(Vault.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.datasource.url=" + stack.jdbcUrl(),
                        "spring.kafka.bootstrap-servers=" + stack.bootstrapServers(),
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.parts=engine,router,executor",
                        "tailrace.topics.partitions=1",
                        "tailrace.redact.commands[vault.*]=token",
                        "tailrace.router.state-directory=" + state)
                .run()) {
            JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
            String insert = "INSERT INTO tailrace.internal_command (command_name, max_attempts, payload)"
                    + " VALUES (?, 1, json_build_object('way', ?::text, 'token', ?::text))";
            WAYS.forEach(way -> jdbc.update(insert, "vault.store", way, TOKEN));
            jdbc.update(insert, "open.store", "plain", "visible");
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> errorsOf(jdbc, "%").size() == WAYS.size() + 1);

            String hex = HexFormat.of().formatHex("hush".getBytes(StandardCharsets.UTF_8));
            assertThat(errorsOf(jdbc, "vault.store"))
                    .allSatisfy(error ->
                            assertThat(error).contains("violates", "[redacted]").doesNotContain("hush", hex));
            assertThat(errorsOf(jdbc, "open.store"))
                    .singleElement()
                    .asString()
                    .contains("Failing row contains (visible");
            assertThat(stack.reader()
                            .awaitCount(WAYS.size() + 1, Duration.ofMinutes(1), stack.namespace() + ".commands.dlq"))
                    .allSatisfy(letter ->
                            assertThat(TopicReader.headers(letter).toString()).doesNotContain("hush", hex));
        }
    }

    private static List<String> errorsOf(JdbcTemplate jdbc, String name) {
        return jdbc.query(
                "SELECT last_error FROM tailrace.internal_command WHERE status = 'DEAD' AND command_name LIKE ?",
                (row, _) -> row.getString(1),
                name);
    }
}
