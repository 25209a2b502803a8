package io.tailrace.cli.verbs.recover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.engine.CdcEngine;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the verbs report a recreated replication slot and that {@code engine recover} repairs the gap. */
@RealParts
class EngineVerbsTest {

    @TempDir
    Path directory;

    @Test
    void reportsAndRecoversFromRecreatedSlot(Stack stack) throws Exception {
        Path config = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 2, replication: 1, min-insync-replicas: 1}
                """.formatted(
                        stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers()));
        CliResult migrated = runVerb(config, "db", "migrate", "--grant-insert-to", "postgres");
        assertThat(migrated.exitCode()).isZero();
        assertThat(migrated.err()).doesNotContain("pg_logical_emit_message");
        assertThat(runVerb(config, "db", "migrate", "--unsigned-messages", "accept")
                        .err())
                .contains("REVOKE EXECUTE ON FUNCTION pg_logical_emit_message(");
        assertThat(runVerb(config, "db", "migrate", "--unsigned-messages", "refuse")
                        .out())
                .contains("unsigned messages are refused from now on");
        captureOneRow(stack, config);
        assertThat(runVerb(config, "engine", "check").exitCode()).isZero();
        assertThat(runVerb(config, "db", "migrate").exitCode()).isZero();
        String slot = "tailrace_" + stack.namespace() + "_" + stack.database();
        // The slot may stay active briefly after the engine disconnects.
        await().ignoreExceptions()
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> stack.execute("SELECT pg_drop_replication_slot('" + slot + "')"));
        CliResult gone = runVerb(config, "db", "migrate");
        assertThat(gone.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(gone.err()).contains("no longer exists", "tailrace engine recover --from-table");
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name) VALUES ('in.the-gap')",
                "SELECT pg_create_logical_replication_slot('" + slot + "', 'pgoutput')");

        assertReportsRecreatedSlot(runVerb(config, "db", "migrate"));
        assertReportsRecreatedSlot(runVerb(config, "db", "check"));
        assertReportsRecreatedSlot(runVerb(config, "status"));
        assertReportsRecreatedSlot(runVerb(config, "status", "-o", "json"));
        assertReportsRecreatedSlot(runVerb(config, "engine", "check"));
        assertReportsRecreatedSlot(runVerb(config, "engine", "check", "-o", "json"));

        JsonNode dry = json(runVerb(config, "engine", "recover", "--from-table", "--dry-run", "-o", "json"));
        assertThat(dry.at("/events/lacking").asInt()).isEqualTo(1);
        assertThat(dry.at("/position").isNull()).isTrue();
        CliResult recovered = runVerb(config, "engine", "recover", "--from-table", "--why", "a test");
        assertThat(recovered.exitCode()).isZero();
        assertThat(recovered.out())
                .contains("published 1 event and 0 commands", "1 row without a record")
                .doesNotContain("systemId");
        assertThat(runVerb(config, "engine", "check").exitCode()).isZero();
        assertThat(runVerb(config, "db", "check").exitCode()).isZero();
        assertThat(runVerb(config, "status").out())
                .startsWith("CRITICAL: Engine is not running")
                .doesNotContain("refuse");
        assertThat(runVerb(config, "engine", "recover", "--accept-gap").exitCode())
                .as("nothing to accept")
                .isEqualTo(ExitCodes.REFUSED);
    }

    @Test
    @Tag("long")
    void advisesOnceAfterTheTablesWereInstalledAgain(Stack stack) throws Exception {
        Path config = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 1, replication: 1}
                http: {enabled: false}
                """.formatted(
                        stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers()));
        assertThat(runVerb(config, "db", "migrate").exitCode()).isZero();
        captureOneRow(stack, config);
        String slot = "tailrace_" + stack.namespace() + "_" + stack.database();
        await().ignoreExceptions()
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> stack.execute("SELECT pg_drop_replication_slot('" + slot + "')"));
        stack.execute("DROP PUBLICATION " + slot, "DROP SCHEMA tailrace CASCADE");
        assertThat(runVerb(config, "db", "migrate").exitCode()).isZero();

        for (String line : List.of("engine check", "run engine")) {
            CliResult refused = runVerb(config, line.split(" "));
            assertThat(refused.out() + refused.err())
                    .contains("the slot was advanced or recreated", "was dropped and recreated")
                    .containsOnlyOnce("Choose one")
                    .containsOnlyOnce("Possibly lost");
        }
    }

    @Test
    void emitEnforcesTopicLimitBeforeFirstEngineStart(Stack stack) throws Exception {
        Path config = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "%s"}
                topics: {max-message-bytes: 64KiB}
                """.formatted(
                        stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers()));
        assertThat(runVerb(config, "db", "migrate").exitCode()).isZero();

        String emit = "SELECT tailrace.emit('a.b', 'k', to_json(repeat('x', %d)))";
        stack.execute(emit.formatted(60_000));
        assertThatThrownBy(() -> stack.execute(emit.formatted(70_000)))
                .hasMessageContaining("topics.max-message-bytes");
        assertThat(runVerb(config, "db", "script").out()).contains("max_record_bytes = 65536");
    }

    @ParameterizedTest
    @ValueSource(strings = {"engine", "engine recover", "engine recover --from-table --accept-gap"})
    void recoverRequiresExactlyOneMode(String line) {
        assertThat(CliRunner.tailrace(line.split(" ")).exitCode()).isEqualTo(ExitCodes.USAGE);
    }

    private static void captureOneRow(Stack stack, Path config) throws Exception {
        try (CdcEngine engine =
                new CdcEngine(ConfigFile.read(config), new SimpleMeterRegistry(), Clock.systemUTC(), () -> {})) {
            engine.start();
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
            stack.reader().awaitCount(1, Duration.ofSeconds(60), stack.namespace() + ".raw.events");
        }
    }

    private static void assertReportsRecreatedSlot(CliResult result) {
        assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(result.out() + result.err()).contains("the slot was advanced or recreated");
    }

    private static JsonNode json(CliResult result) throws Exception {
        assertThat(result.exitCode()).as(result.err()).isZero();
        return new ObjectMapper().readTree(result.out());
    }

    private static CliResult runVerb(Path config, String... arguments) {
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("-c", config.toString()));
        return CliRunner.tailrace(line.toArray(String[]::new));
    }
}
