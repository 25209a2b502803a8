package io.tailrace.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.web.Request;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@RealParts
class RowPagesTest {

    private static final UUID HEAD = new UUID(0, 1);
    private static final UUID NEXT = new UUID(0, 2);

    @Test
    void showsWhatACommandWaitsForAlthoughItsTopicsAreMissing(Stack stack) throws Exception {
        TailraceConfig config = ConfigReader.readOrThrow(
                new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers())
                        .set("redact.commands.mail", List.of("card"))
                        .root());
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection, TableNames.DEFAULT, Scope.ALL, Ownership.of(config.namespace(), stack.database()));
        }
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, ordering_key, place, headers, payload, last_error)
                VALUES ('%s', 'print', '<k>', 1, NULL, NULL, NULL),
                       ('%s', 'mail', '<k>', 2, '{"colour":"blue"}', '{"<b>💳":  9007199254740993123, "card":"s3cret"}', 'bad s3cret')
                """.formatted(HEAD, NEXT), "SELECT tailrace.pause_commands('print', 'operator', '')");

        try (Console open = new Console(config, new ConsoleOptions(false, true), Clock.systemUTC());
                Console closed = new Console(config, ConsoleOptions.DEFAULT, Clock.systemUTC())) {
            assertThat(get(open, "keys"))
                    .contains("&lt;k&gt;", "row?id=" + HEAD, "paused (by an operator)", "is missing");
            assertThat(get(open, "row"))
                    .contains("Waits behind an earlier row", "row?id=" + HEAD, "./command?id=" + NEXT, "Cannot read")
                    .contains("&lt;b&gt;💳&quot;:  9007199254740993123", "blue", "bad [redacted]")
                    .doesNotContain("s3cret");
            assertThat(get(closed, "row"))
                    .contains("colour")
                    .doesNotContain("9007199254740993123", "blue", "./command?");
        }
    }

    private static String get(Console console, String path) {
        Request request = new Request("GET", path, Map.of("id", NEXT.toString()), Map.of(), "viewer", Map.of());
        return await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(1))
                .until(() -> console.handle(request).body(), page -> page.contains("aria-busy=\"false\""));
    }
}
