package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.engine.recovery.RecoveryRequest.RecoveryMode;
import io.tailrace.schema.Schema;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that recoveries and changed topic settings neither lose, repeat nor move the events in a slot. */
@RealParts
class SlotBacklogTest {

    @Test
    void eventCommittedWhileRecoveryWaitsForItsSnapshotIsKept(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        EngineOperations operations = new EngineOperations(EngineFixture.config(stack));
        RecoveryRequest request = new RecoveryRequest(RecoveryMode.FROM_TABLE, false, Optional.empty(), "operator", "");
        try (Connection open = stack.connect()) {
            open.setAutoCommit(false);
            String id = EngineFixture.query(open, "SELECT tailrace.emit('a.late')");

            assertThatThrownBy(() -> operations.recover(request, Clock.systemUTC(), line -> {
                        if (line.contains("waits for the end of")) {
                            assertThatCode(open::commit).doesNotThrowAnyException();
                        }
                    }))
                    .hasMessageContaining("To keep them, run an engine");
            try (EngineFixture fixture = new EngineFixture(stack).started()) {
                fixture.awaitRecord(fixture.topics.rawEvents(), id);
            }
        }
    }

    @Tag("long")
    @Test
    void refusesSizeLimitBelowAnUnreadEvent(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(
                "UPDATE tailrace.source SET max_record_bytes = 1048576",
                "SELECT tailrace.emit('a.b', 'k', to_json(repeat('x', 100000)))");

        for (int attempt = 0; attempt < 2; attempt++) {
            RefusalTest.assertRefused(stack, config(stack, 3, 64 << 10), "topics.max-message-bytes", "emit");
            RefusalTest.awaitNoSessions(stack);
        }
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void refusesSizeLimitThatMigrationLoweredBeforeFirstStart(boolean wasRaised, Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        int lowered = wasRaised ? 1 << 20 : 64 << 10;
        TailraceConfig config = config(stack, 3, lowered);
        String alter = "ALTER DATABASE " + stack.database();
        if (wasRaised) {
            stack.execute(
                    alter + " SET tailrace.max_message_bytes = 2000000",
                    Schema.recordLimitScript(config.source().tables(), 2 << 20));
        }
        stack.execute(
                "SELECT tailrace.emit('a.b', 'k', to_json(repeat('x', %d)))".formatted(lowered),
                alter + " RESET tailrace.max_message_bytes",
                Schema.recordLimitScript(config.source().tables(), lowered));

        RefusalTest.assertRefused(stack, config, "topics.max-message-bytes", "emit");
    }

    @Test
    void largeEmitFailsInSnapshotOlderThanSizeLimit(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String emit = "SELECT tailrace.emit('a.b', 'k', to_json(repeat('x', %d)))";
        String lower = "UPDATE tailrace.source SET max_record_bytes = 65536";
        try (Connection caller = stack.connect()) {
            caller.setAutoCommit(false);
            caller.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            stack.execute("BEGIN; " + lower + "; ROLLBACK");
            EngineFixture.query(caller, emit.formatted(100_000));
            caller.rollback();

            EngineFixture.query(caller, "SELECT 1");
            stack.execute(lower);
            EngineFixture.query(caller, emit.formatted(20_000));
            assertThatThrownBy(() -> EngineFixture.query(caller, emit.formatted(100_000)))
                    .isInstanceOfSatisfying(
                            SQLException.class,
                            error -> assertThat(error.getSQLState()).isEqualTo("40001"));
        }
    }

    @Tag("long")
    @Test
    void refusesRaisedPartitionCountThatNoRouterStored(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started();
                Admin admin = stack.admin()) {
            fixture.awaitState(Health.State.READY);
            NewPartitions four = NewPartitions.increaseTo(4);
            admin.createPartitions(Map.of(fixture.topics.rawEvents(), four, fixture.topics.rawCommands(), four))
                    .all()
                    .get();
        }
        TailraceConfig raised = config(stack, 4, 1 << 20);
        await().atMost(EngineFixture.TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> new EngineTopics(raised).ensure(false));
        RefusalTest.awaitNoSessions(stack);

        RefusalTest.assertRefused(stack, raised, "Set topics.partitions to 3");
    }

    /** An engine that may not read the operations topic learns of a growth only from its position. */
    @Tag("long")
    @Test
    void refusesBlockedPositionAndThenTheCountFromBeforeAGrowth(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        assertThat(PositionGuard.obstacles(config)).singleElement().asString().contains("has no position");
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            assertThat(PositionGuard.obstacles(config))
                    .singleElement()
                    .asString()
                    .contains("An engine runs");
        }
        try (PositionGuard guard = PositionGuard.acquire(config)) {
            PositionGuard.Fenced fenced = guard.fence();
            fenced.block(fenced.require());
        }
        RefusalTest.assertRefused(stack, config, "has blocked its position");

        try (PositionGuard guard = PositionGuard.acquire(config)) {
            PositionGuard.Fenced fenced = guard.fence();
            assertThat(fenced.isBlocked()).isTrue();
            fenced.open(fenced.require().withEpoch(2), 6);
        }
        RefusalTest.assertRefused(stack, config, "Set topics.partitions to 6");
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT tailrace.emit('a.second', 'k')",
                "INSERT INTO tailrace.outbox (event_name, ordering_key) VALUES ('a.second', 'k')"
            })
    void acceptedGapWithoutPositionSkipsPublishedEvents(String second, Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        String topic = config.topicNames().rawEvents();
        String copy = "SELECT pg_copy_logical_replication_slot('%s', '%s', %s)";
        try (Connection holder = stack.connect()) {
            String unconfirmed = "copy_" + EngineFixture.query(holder, "SELECT pg_backend_pid()");
            EngineFixture.query(holder, copy.formatted(config.slot(), unconfirmed, true));
            try (EngineFixture fixture = new EngineFixture(stack).started()) {
                stack.execute(
                        "SELECT tailrace.emit('a.earlier', 'k')", "SELECT tailrace.emit('a.first', 'k'); " + second);
                stack.reader().awaitCount(3, EngineFixture.TIMEOUT, topic);
            }
            stack.execute(EngineFixture.dropSlotSql(config.slot()), copy.formatted(unconfirmed, config.slot(), false));
        }
        RefusalTest.deletePosition(stack);
        stack.execute("SELECT tailrace.emit('a.unread', 'k')");

        GapTest.recover(config, RecoveryMode.ACCEPT_GAP);

        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(stack.reader().awaitCount(4, EngineFixture.TIMEOUT, topic))
                    .extracting(record -> EngineFixture.header(record, "ce_type"))
                    .containsExactlyInAnyOrder("a.earlier", "a.first", "a.second", "a.unread");
        }
    }

    /** A major upgrade drops the slot on the word of the dry run. */
    @Tag("long")
    @Test
    void dryRunCountsUnreadEventsOfEmit(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        EngineOperations operations = new EngineOperations(EngineFixture.config(stack));
        RecoveryRequest dryRun = new RecoveryRequest(RecoveryMode.FROM_TABLE, true, Optional.empty(), "operator", "");
        assertThat(operations.recover(dryRun, Clock.systemUTC(), _ -> {}).notes())
                .noneMatch(note -> note.contains("emit"));

        stack.execute("SET synchronous_commit = on; SELECT tailrace.emit('a.unread', 'k')");

        assertThat(operations.recover(dryRun, Clock.systemUTC(), _ -> {}).notes())
                .anyMatch(note -> note.contains("up to 1 event of emit"));
    }

    @Tag("long")
    @Test
    void recoveryReportsWhatItCannotRuleOut(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
        assertThat(GapTest.recover(config, RecoveryMode.FROM_TABLE).notes())
                .noneMatch(note -> note.matches(".*(emit|failover|same id).*"));
        GapTest.rewritePosition(config, last -> last.onTimeline(2));
        stack.execute(
                EngineFixture.dropSlotSql(config.slot()),
                "INSERT INTO tailrace.outbox (id, event_name) SELECT id, event_name FROM tailrace.outbox");

        assertThat(String.join(
                        "\n", GapTest.recover(config, RecoveryMode.FROM_TABLE).notes()))
                .contains("events of emit", "synchronous standby", "is also that of 1 missing event.");
    }

    private static TailraceConfig config(Stack stack, int partitions, int maxMessageBytes) {
        TailraceConfig defaults = EngineFixture.config(stack);
        return defaults.with(new TopicsConfig(partitions, 1, 1, true, maxMessageBytes, Duration.ofDays(14), true));
    }
}
