package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@code dev} and local runs open a database that is older than the signatures. */
@RealParts
class OldDatabaseTest {

    @Test
    void goesOnAcceptingUnsignedMessagesAndNoLaterMigrationAsks(Stack stack, @TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres}
                kafka: {bootstrap-servers: "%s"}
                """.formatted(
                        stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers()));
        TailraceConfig config = ConfigFile.read(file);
        DevConfig.prepareDatabase(stack.postgres(), config);
        stack.execute(
                "UPDATE tailrace.schema_version SET applied_at = '2020-01-01' WHERE version = 1",
                "UPDATE tailrace.message_key SET unsigned_until = 'infinity'");

        DevConfig.prepareDatabase(stack.postgres(), config);

        assertThat(CliRunner.tailrace("db", "migrate", "-c", file.toString())).satisfies(result -> {
            assertThat(result.exitCode()).as(result.err()).isZero();
            assertThat(result.err()).contains("unsigned messages are accepted");
        });
    }
}
