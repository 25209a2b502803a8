package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.operations.ConsoleConnections;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.postgres.SchemaCheck;
import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that parts and verbs refuse a schema until its migration is complete. */
@RealParts
class SchemaCheckTest {

    private static final String MESSAGE =
            "Tailrace's tables in schema \"tailrace\" are missing, incomplete or older than this release: run tailrace db migrate";

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final Path RELEASED_SCHEMA = Path.of("../../core/outbox-client/src/test/resources/schema-0.8.0.zip");

    @Test
    void refusesReleasedSchemaUntilItIsMigrated(Stack stack) throws Exception {
        try (FileSystem files = FileSystems.newFileSystem(RELEASED_SCHEMA);
                Connection connection = stack.connect();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute(Files.readString(files.getPath("ALL.sql")));
            connection.commit();
        }
        try (TestPipeline pipeline = TestPipeline.unmigrated(stack, settings -> settings)) {
            assertRefusedUntilMigrated(pipeline);
        }
    }

    @Test
    void refusesHalfMigratedSchemaUntilItIsMigrated(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            undoLastFile(stack);
            assertRefusedUntilMigrated(pipeline);
        }
    }

    @Test
    void executorThatStartsDuringAnOutageDoesNotWorkOnAnOldSchema(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            undoLastFile(stack);
            try (Connection server =
                    DriverManager.getConnection(stack.postgres().jdbcUrl())) {
                String allow = "ALTER DATABASE \"%s\" ALLOW_CONNECTIONS ".formatted(stack.database());
                Sql.run(server, allow + false);
                pipeline.launch(PipelineStage.EXECUTOR, PipelineStage.EXECUTOR.create(pipeline.config()));
                Sql.run(server, allow + true);
            }
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    pipeline.health(PipelineStage.EXECUTOR).detail())
                            .contains(MESSAGE));
            assertThat(pipeline.health(PipelineStage.EXECUTOR).isReady()).isFalse();

            pipeline.run("db migrate");

            await().atMost(TIMEOUT)
                    .until(() -> pipeline.health(PipelineStage.EXECUTOR).isReady());
        }
    }

    @Test
    void acceptsOnlyThisOrAHigherVersionAndNeedsNoGrant(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection connection = stack.connect()) {
            var tables = pipeline.config().source().tables();
            String role = stack.namespace() + "_nobody";
            undoLastFile(stack);
            // The role is rolled back with this transaction.
            connection.setAutoCommit(false);
            String create =
                    "RESET ROLE; CREATE FUNCTION tailrace.schema_%d() RETURNS integer RETURN 0; SET LOCAL ROLE " + role;
            Sql.run(connection, "CREATE ROLE " + role);

            Sql.run(connection, create.formatted(9));
            assertThat(SchemaCheck.problem(connection, tables)).isPresent();
            Sql.run(connection, create.formatted(100));
            assertThat(SchemaCheck.problem(connection, tables)).isEmpty();
            connection.rollback();
        }
    }

    /** Leaves the schema as a migration does that is interrupted before its last file. */
    private static void undoLastFile(Stack stack) throws SQLException {
        stack.execute(
                "DROP FUNCTION tailrace.schema_27",
                "DELETE FROM tailrace.schema_version WHERE description = 'R__version'");
    }

    private static void assertRefusedUntilMigrated(TestPipeline pipeline) throws Exception {
        TailraceConfig config = pipeline.config();
        for (PipelineStage stage : List.of(PipelineStage.ENGINE, PipelineStage.EXECUTOR)) {
            assertThatThrownBy(() -> pipeline.launch(stage, stage.create(config)))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining(MESSAGE);
            pipeline.stop(stage);
        }
        assertThat(new EngineOperations(config).isSourceUnfit()).isTrue();
        for (String verb : List.of("commands list", "erase --key a --dry-run", "rows", "status", "engine check")) {
            assertThat(pipeline.runFailing(verb)).as(verb).contains(MESSAGE);
        }
        assertThat(pipeline.run("engine recover --from-table", 3)).contains(MESSAGE);
        Duration often = Duration.ofMillis(100);
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (ConsoleConnections connections = new ConsoleConnections();
                Upkeep upkeep = new Upkeep(
                        config,
                        new Rhythm(Duration.ZERO, often, TIMEOUT, Duration.ofHours(1), Duration.ofHours(1)),
                        meters,
                        Clock.systemUTC())) {
            OperatorDatabase console = connections.database(config.source());
            assertThatThrownBy(() -> console.call("reading", Connection::getCatalog))
                    .hasMessageContaining(MESSAGE);
            upkeep.start();
            await().atMost(TIMEOUT).until(() -> sum(meters, "tailrace.upkeep.failures") > 1);
            assertThat(sum(meters, "tailrace.upkeep.active")).isZero();

            pipeline.run("db migrate");

            assertThat(console.call("reading", Connection::getCatalog))
                    .isEqualTo(config.source().database());
            await().atMost(TIMEOUT).until(() -> sum(meters, "tailrace.upkeep.active") == 1);
        }
        pipeline.start(PipelineStage.ENGINE, PipelineStage.EXECUTOR);
        pipeline.run("commands list");
    }

    private static long sum(SimpleMeterRegistry meters, String name) {
        return Math.round(meters.find(name).meters().stream()
                .mapToDouble(meter -> meter.measure().iterator().next().getValue())
                .sum());
    }
}
