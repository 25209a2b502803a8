package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.movein.ConnectorConfig;
import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** A Kafka Connect worker in a child JVM, with one outbox connector for each table. Slots are named after the tables. */
public final class DebeziumWorker {

    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final String COLUMNS = "id bigserial PRIMARY KEY, aggregatetype text, aggregateid text, payload text";

    private final Stack stack;
    private final Path directory;
    private final List<String> tables = new ArrayList<>();

    DebeziumWorker(Stack stack, Path directory) throws IOException {
        this.stack = stack;
        this.directory = directory;
        Files.writeString(file("worker"), """
                bootstrap.servers=%s
                listeners=http://127.0.0.1:0
                plugin.discovery=service_load
                offset.storage.file.filename=%s
                offset.flush.interval.ms=100
                key.converter=org.apache.kafka.connect.json.JsonConverter
                value.converter=org.apache.kafka.connect.json.JsonConverter
                """.formatted(stack.bootstrapServers(), directory.resolve("offsets")));
    }

    /** Creates the table {@code events} with the publication and slot of a connector that does not run. */
    public static DebeziumWorker stopped(Stack stack, Path directory) throws IOException, SQLException {
        DebeziumWorker debezium = new DebeziumWorker(stack, directory);
        debezium.add("events", COLUMNS, "");
        stack.execute(
                "CREATE PUBLICATION events FOR TABLE events",
                "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(debezium.slot("events")));
        return debezium;
    }

    /** Moves {@code events} in, and confirms positions in the connector's place. Returns the verb's output. */
    public String moveByAdvancingSlot(TestPipeline pipeline) throws Exception {
        Future<String> move = CompletableFuture.supplyAsync(() -> pipeline.run(moveIn("events")));
        await().atMost(TIMEOUT).until(() -> {
            advanceSlot();
            return move.isDone();
        });
        return move.get();
    }

    void advanceSlot() throws SQLException {
        stack.execute("SELECT pg_replication_slot_advance('%s', pg_current_wal_lsn())".formatted(slot("events")));
    }

    /** Creates a table, and configures a connector that routes it to {@code <namespace>.<route>}. */
    void add(String table, String columns, String options) throws IOException, SQLException {
        tables.add(table);
        stack.execute("CREATE TABLE %s (%s)".formatted(table, columns));
        Files.writeString(
                file(table),
                """
                name=%1$s
                connector.class=io.debezium.connector.postgresql.PostgresConnector
                database.hostname=127.0.0.1
                database.port=%2$s
                database.user=postgres
                database.dbname=%3$s
                plugin.name=pgoutput
                slot.name=%4$s
                publication.name=%1$s
                table.include.list=public.%1$s
                snapshot.mode=no_data
                poll.interval.ms=20
                retriable.restart.connector.wait.ms=100
                topic.prefix=%5$s.db-%1$s
                topic.creation.default.partitions=1
                topic.creation.default.replication.factor=1
                transforms=outbox
                transforms.outbox.type=io.debezium.transforms.outbox.EventRouter
                transforms.outbox.route.topic.replacement=%5$s.${routedByValue}
                """.formatted(table, stack.postgres().port(), stack.database(), slot(table), stack.namespace())
                        + options);
    }

    ChildJvm start() {
        ChildJvm.Builder worker = ChildJvm.of("org.apache.kafka.connect.cli.ConnectStandalone")
                .heap("512m")
                .arguments(file("worker").toString());
        tables.forEach(table -> worker.arguments(file(table).toString()));
        return worker.start();
    }

    /** Waits until all connectors have confirmed the present WAL position. */
    void awaitCaughtUp(ChildJvm worker) throws SQLException {
        try (Connection connection = stack.connect()) {
            for (int round = 0; round < 2; round++) {
                // The first round may end only because a slot was created.
                String lsn = Sql.one(
                        connection, "SELECT pg_logical_emit_message(true, 'test', '')", row -> row.getString(1));
                await().atMost(TIMEOUT).untilAsserted(() -> {
                    Sql.run(connection, "SELECT pg_logical_emit_message(true, 'test', '')");
                    assertThat(Sql.list(
                                    connection,
                                    "SELECT slot_name FROM pg_replication_slots WHERE confirmed_flush_lsn >= ?::pg_lsn",
                                    row -> row.getString(1),
                                    lsn))
                            .as(() -> String.join("\n", worker.output()))
                            .containsAll(slots());
                });
            }
        }
    }

    /** Returns the command that moves a table in. */
    String moveIn(String table) {
        return "db move-in %s --worker %s --unrelated-slots %s"
                .formatted(file(table), file("worker"), String.join(",", slots()));
    }

    ConnectorConfig connector(String table) throws IOException {
        return new ConnectorConfig(file(table), file("worker"));
    }

    String slot(String table) {
        return stack.namespace().replace('-', '_') + "_" + table;
    }

    private List<String> slots() {
        return tables.stream().map(this::slot).toList();
    }

    private Path file(String name) {
        return directory.resolve(name + ".properties");
    }
}
