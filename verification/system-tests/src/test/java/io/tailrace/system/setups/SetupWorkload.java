package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.Health;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.system.fixture.SteeredHandlers;
import io.tailrace.system.fixture.SteeredHandlers.Behaviour;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** The scenario run on every server setup: migrate, deliver rows, use the operator verbs, and purge. */
final class SetupWorkload {

    private static final List<String> CHANNELS = List.of("events", "commands", "billing");
    private static final String EFFECTS = "SELECT concat_ws('/', channel, key, n) FROM app.effect ORDER BY seq";

    private final SetupDatabase database;
    private final SetupBroker broker;
    private final SetupInstallation parts;
    private final SteeredHandlers handlers = new SteeredHandlers("sales.work", n -> n == 2);
    private final Set<String> expected = new HashSet<>();

    SetupWorkload(SetupDatabase database, SetupBroker broker, SetupInstallation parts) {
        this.database = database;
        this.broker = broker;
        this.parts = parts;
    }

    void run(ServerSetup setup) throws Exception {
        database.execute(TestApplication.TABLES + """
                GRANT USAGE ON SCHEMA app TO tailrace_executor;
                GRANT INSERT ON app.effect TO tailrace_executor;
                """);
        List.of("broken", "dead-skip", "dead-discard").forEach(key -> handlers.set(key, Behaviour.REJECT));
        handlers.beUnavailableOnce();
        migrate();
        database.executeAs(RightsPage.OWNER, parts.runStep("Grants"));
        parts.startExecutor(handlers.handlers());
        parts.startEngine();
        parts.startRouter();
        parts.startUpkeep("0s");
        for (String key : List.of("a", "b", "c", "d", "broken")) {
            write(key, 10);
        }
        replay();
        cancel();
        // Upkeep verifies with the executor's rights.
        parts.runCli(RightsPage.EXECUTOR, "verify");
        runAsOperator("verify --resend");
        parts.stopUpkeep();
        // Skipped for the default setup, to keep it short.
        if (!setup.kafka().equals(ServerSetup.BUILT_IN)) {
            runOperatorVerbs();
            runAsOperator("erase --key a");
            migrate();
        }
        if (setup.has(SetupTrait.LOST_SLOT)) {
            recover();
        }
        cleanUp();
        awaitUntil("all parts are ready", () -> parts.health().stream().allMatch(Health::isReady));
    }

    Findings compareDeliveries() throws Exception {
        List<String> arrived = new ArrayList<>(database.execute(EFFECTS));
        ObjectMapper json = new ObjectMapper();
        for (var event : TopicReader.on(broker.adminAddress()).read(SetupInstallation.DESTINATION)) {
            arrived.add("events/" + TopicReader.text(event.key()) + "/"
                    + json.readTree(event.value()).path("n"));
        }
        return CommitHistory.ofNumbered(expected).compare(arrived);
    }

    /** Returns the permission errors in the server logs. A part might not report them itself. */
    List<String> denials() throws IOException {
        return Stream.concat(database.denials(), broker.denials()).distinct().toList();
    }

    private void migrate() throws Exception {
        parts.runStep("Migration");
        parts.runCli(RightsPage.OWNER, "db check");
    }

    private void replay() throws Exception {
        // The tables first, because each look at the dead letters logs in to Kafka several times.
        for (String table : List.of("internal_command", "delivery")) {
            String dead = "SELECT 1 FROM tailrace." + table + " WHERE status = 'DEAD'";
            awaitUntil(table + " has a dead row", () -> !database.execute(dead).isEmpty());
        }
        awaitDeadLetters(2);
        handlers.set("broken", Behaviour.SUCCEED);
        runAsOperator("dlq replay --all");
        awaitEffects();
    }

    private void cancel() throws Exception {
        UUID first = UUID.randomUUID();
        UUID second = UUID.randomUUID();
        for (UUID id : List.of(first, second)) {
            database.executeAs(RightsPage.APPLICATION, """
                    INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, run_at)
                    VALUES ('%s', 'sales.work', 'cancelled', '{"n":1}', now() + interval '1 day')""".formatted(id));
        }
        database.executeAs(RightsPage.APPLICATION, "SELECT tailrace.cancel_command('" + first + "')");
        runAsOperator("commands show " + second, "commands cancel " + second, "commands list", "commands count");
        assertThat(database.execute("SELECT status FROM tailrace.internal_command WHERE ordering_key = 'cancelled'"))
                .containsExactly("CANCELLED", "CANCELLED");
    }

    private void runOperatorVerbs() throws Exception {
        database.execute(
                "UPDATE tailrace.internal_command SET completed_at = 'epoch', run_at = 'epoch' WHERE ordering_key = 'a'");
        runAsOperator("commands purge --older-than 1h");
        runAsOperator("commands pause sales.work --why test", "subscriptions pause billing --why test");
        write("paused", 3);
        runAsOperator("commands paused", "commands resume sales.work", "subscriptions resume billing");
        database.execute("SELECT tailrace.change_pattern('billing', 'removed.*', 'OPENED', '{}', NULL, false)");
        runAsOperator("subscriptions forget billing --pattern removed.* --why test");

        database.executeAs(
                RightsPage.APPLICATION,
                "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('unrouted.thing', '{}')");
        write("dead-skip", 1);
        write("dead-discard", 1);
        awaitDeadLetters(5);
        runAsOperator("dlq list");
        for (String verb : List.of("skip", "discard")) {
            for (String table : List.of("outbox", "internal_command")) {
                String id = database.execute(
                                "SELECT id FROM tailrace.%s WHERE ordering_key = 'dead-%s'".formatted(table, verb))
                        .get(0);
                runAsOperator("dlq " + verb + " " + id + " --why test");
            }
        }
        awaitEffects();
        assertThat(parts.runCli(RightsPage.OPERATOR, "status").lines())
                .noneMatch(line -> line.contains("unknown") && !line.startsWith("engine"));
    }

    private void recover() throws Exception {
        parts.stopEngine();
        awaitUntil(
                "the slot is dropped",
                () -> !database.execute(
                                "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active")
                        .isEmpty());
        write("recovered", 1);
        parts.runCli(RightsPage.ENGINE, "engine recover --from-table");
        parts.startEngine();
        awaitEffects();
        parts.runCli(RightsPage.ENGINE, "engine check");
    }

    private void cleanUp() throws Exception {

        parts.startUpkeep("1s");
        awaitUntil("finished rows are deleted", () -> database.execute("""
                SELECT 1 FROM tailrace.outbox UNION SELECT 1 FROM tailrace.delivery
                UNION SELECT 1 FROM tailrace.internal_command WHERE ordering_key <> 'cancelled'""").isEmpty());
        awaitDeadLetters(0);
        TopicPartition partition = new TopicPartition("shop.billing.retry", 0);
        try (Admin admin = broker.admin()) {
            awaitUntil("the retry topic is trimmed", () -> {
                parts.trim();
                return admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                                .partitionResult(partition)
                                .get()
                                .offset()
                        > 0;
            });
        }
    }

    /** Writes events and as many commands in one transaction. */
    private void write(String key, int count) throws SQLException {
        database.executeAs(RightsPage.APPLICATION, """
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
                SELECT 'sales.order', '%1$s', json_build_object('n', n, 'card', 'x') FROM generate_series(1, %2$d) n;
                INSERT INTO tailrace.internal_command (command_name, ordering_key, payload)
                SELECT 'sales.work', '%1$s', json_build_object('n', n, 'card', 'x') FROM generate_series(1, %2$d) n;
                """.formatted(key, count));
        for (String channel : key.startsWith("dead") ? List.of("events") : CHANNELS) {
            for (int n = 1; n <= count; n++) {
                expected.add(channel + "/" + key + "/" + n);
            }
        }
    }

    private void runAsOperator(String... verbs) {
        for (String verb : verbs) {
            parts.runCli(RightsPage.OPERATOR, verb);
        }
    }

    private void awaitEffects() {
        List<String> effects =
                expected.stream().filter(row -> !row.startsWith("events/")).toList();
        awaitUntil("all rows are handled", () -> database.execute(EFFECTS).containsAll(effects));
    }

    private void awaitDeadLetters(int count) {
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(parts.config(RightsPage.OPERATOR));
        awaitUntil(
                "there are " + count + " dead letters",
                () -> CHANNELS.stream()
                                .mapToInt(channel -> deadLetters.rowIds(channel).size())
                                .sum()
                        == count);
    }

    private void awaitUntil(String description, Callable<Boolean> condition) {
        await(description)
                .dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(400))
                .atMost(ExternalPrograms.TIMEOUT)
                .failFast(
                        "a part has failed",
                        () -> parts.health().stream().anyMatch(health -> health.state() == Health.State.FAILED))
                .until(condition);
    }
}
