package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.recovery.RecoveryReport;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.engine.recovery.RecoveryRequest.RecoveryMode;
import io.tailrace.schema.CapturedColumns;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the detection and recovery of gaps that neither the slot nor the row timestamps reveal. */
@RealParts
class GapTest {

    private static final String INSERT_DATED =
            "INSERT INTO tailrace.outbox (event_name, ordering_key, occurred_at) VALUES ('%s', 'k', '%s')";

    @Test
    void backdatedEventsAreRecoveredInInsertOrder(Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        stack.execute(
                EngineFixture.dropSlotSql(config.slot()),
                INSERT_DATED.formatted("a.first", "2001-01-01"),
                INSERT_DATED.formatted("a.second", "2000-01-01"),
                INSERT_DATED.formatted("a.third", "now"));

        assertThat(recover(config, RecoveryMode.FROM_TABLE).publishedEvents()).isEqualTo(3);
        assertThat(awaitEventNames(stack, 3)).containsExactly("a.first", "a.second", "a.third");
    }

    /** The position's record is new, and the last transaction that the engine read is five days old. */
    @Test
    void recoversBacklogOfLaggingEngine(Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        rewritePosition(config, last -> {
            assertThat(last.history().readUpToMs()).isPositive();
            return last.withReadUpTo(
                    last.history().readUpToMs() - Duration.ofDays(5).toMillis());
        });
        stack.execute(
                EngineFixture.dropSlotSql(config.slot()),
                INSERT_DATED.formatted("a.unread", "now"),
                "UPDATE tailrace.outbox SET occurred_at = now() - interval '4 days' WHERE event_name = 'a.unread'");
        assertThat(recover(config, RecoveryMode.FROM_TABLE).publishedEvents()).isEqualTo(1);
    }

    @Test
    void refusesPublicationThatWasAlteredAndReverted(Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        String alter = "ALTER PUBLICATION " + config.publication();
        stack.execute(
                alter + " DROP TABLE tailrace.outbox",
                INSERT_DATED.formatted("a.skipped", "now"),
                "ALTER TABLE tailrace.outbox ALTER COLUMN user_id TYPE varchar(900)",
                alter + " ADD TABLE tailrace.outbox");
        RefusalTest.assertRefused(stack, config, "was altered since the last position", "recover --from-table");
        assertThat(recover(config, RecoveryMode.FROM_TABLE).publishedEvents()).isEqualTo(1);
        EngineOperations operations = new EngineOperations(config);
        for (List<String> gap : List.of(
                List.of(
                        alter + " SET (publish = '')",
                        alter + " SET (publish = 'insert')",
                        alter + " OWNER TO pg_database_owner"),
                List.of(
                        alter + " DROP TABLE tailrace.outbox",
                        "ALTER TABLE tailrace.outbox ALTER COLUMN user_id TYPE text; " + alter
                                + " ADD TABLE tailrace.outbox"))) {
            stack.execute(gap.toArray(String[]::new));
            assertThat(operations.refusals()).singleElement().asString().contains("was altered", "--accept-gap");
            recover(config, RecoveryMode.ACCEPT_GAP);
        }
        assertThat(operations.refusals()).isEmpty();
    }

    @Tag("long")
    @Test
    void partitioningDoesNotHideAnEarlierGap(Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        String alter = "ALTER PUBLICATION " + config.publication();
        String add = " ADD TABLE tailrace.outbox (" + String.join(", ", CapturedColumns.OUTBOX) + ")";
        stack.execute(alter + " DROP TABLE tailrace.outbox", alter + add);
        try (Connection connection = stack.connect()) {
            Schema.partitionOutbox(connection, TableNames.DEFAULT, Ownership.of(config.namespace(), stack.database()));
        }

        assertThat(new EngineOperations(config).refusals())
                .singleElement()
                .asString()
                .contains("was altered");
    }

    @Tag("long")
    @Test
    void recoversEventThatSharesIdWithExpiredRecord(Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        String insertSameId =
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, occurred_at) SELECT id, '%s', 'k', %s FROM tailrace.outbox WHERE event_name = 'a.published'";
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(insertSameId.formatted("a.captured", "now()"));
            awaitEventNames(stack, 1);
        }
        RefusalTest.awaitNoSessions(stack);
        stack.execute(
                EngineFixture.dropSlotSql(config.slot()),
                insertSameId.formatted("a.missed", "occurred_at"),
                "UPDATE tailrace.outbox SET payload = '1' WHERE event_name = 'a.captured'");

        assertThat(recover(config, RecoveryMode.FROM_TABLE).publishedEvents()).isEqualTo(1);
        assertThat(recover(config, RecoveryMode.FROM_TABLE).publishedEvents()).isZero();
        assertThat(awaitEventNames(stack, 2)).containsExactly("a.captured", "a.missed");
    }

    @Tag("long")
    @Test
    void recoversTransactionOpenForDays(Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        Duration days = Duration.ofDays(3);
        try (Connection open = stack.connect()) {
            open.setAutoCommit(false);
            EngineFixture.query(open, INSERT_DATED.formatted("a.late", "now") + " RETURNING id");
            rewritePosition(config, last -> last.withReadUpTo(last.history().readUpToMs() + days.toMillis()));
            stack.execute(EngineFixture.dropSlotSql(config.slot()));
            open.commit();
        }

        RecoveryReport report = new EngineOperations(config)
                .recover(
                        new RecoveryRequest(RecoveryMode.FROM_TABLE, false, Optional.empty(), "operator", ""),
                        Clock.offset(Clock.systemUTC(), days),
                        _ -> {});

        assertThat(report.publishedEvents()).isEqualTo(1);
    }

    @Test
    void keepsMessagesAfterPublicationRefusal(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        try (EngineFixture fixture = new EngineFixture(stack, config).started()) {
            fixture.awaitState(Health.State.READY);
            // Leaves the same trace as a change that was undone between two checks.
            stack.execute("ALTER PUBLICATION " + config.publication() + " SET (publish = 'insert')");
            fixture.awaitState(Health.State.FAILED);
        }
        stack.execute("SELECT tailrace.emit('a.meanwhile')");
        assertThatThrownBy(() -> recover(config, RecoveryMode.FROM_TABLE)).hasMessageContaining("--accept-gap");
        recover(config, RecoveryMode.ACCEPT_GAP);
        try (EngineFixture fixture = new EngineFixture(stack, config).started()) {
            fixture.awaitState(Health.State.READY);
            assertThat(awaitEventNames(stack, 1)).containsExactly("a.meanwhile");
        }
    }

    @Tag("long")
    @Test
    void heartbeatsAdvanceTheTimeOfTheOldestOpenTransaction(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        EngineTopics topics = new EngineTopics(EngineFixture.config(stack));
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            EngineTopics.TopicIds ids = topics.ids();
            long first = topics.lastPosition(ids).orElseThrow().history().readUpToMs();
            await().atMost(EngineFixture.TIMEOUT)
                    .until(() ->
                            topics.lastPosition(ids).orElseThrow().history().openSinceMs() > first);
        }
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(strings = {"lost position", "recreated topic", "interrupted recovery"})
    void unreadMessagesSurviveWithoutUsablePosition(String cause, Stack stack) throws Exception {
        TailraceConfig config = setUpExpiredRecord(stack);
        switch (cause) {
            case "lost position" -> RefusalTest.deletePosition(stack);
            case "recreated topic" ->
                rewritePosition(
                        config, last -> last.withResourceIds(new WalPosition.ResourceIds("", "deleted", "", "", "")));
            default -> stack.execute("UPDATE tailrace.source SET refusal = 'A recovery was interrupted'");
        }
        String id = EngineFixture.query(stack, "SELECT tailrace.emit('a.meanwhile')");

        assertThatThrownBy(() -> recover(config, RecoveryMode.FROM_TABLE)).hasMessageContaining("--accept-gap");
        RecoveryReport report = recover(config, RecoveryMode.ACCEPT_GAP);

        assertThat(report.notes()).anyMatch(note -> note.contains("published twice"));
        try (EngineFixture fixture = new EngineFixture(stack, config).started()) {
            assertThat(EngineFixture.header(fixture.awaitRecord(fixture.topics.rawEvents(), id), "tailrace-seq"))
                    .isEqualTo(cause.equals("interrupted recovery") ? "1" : "2");
        }
    }

    @Test
    void unreadMessagesWrittenDuringTheScanStopTheRecovery(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        EngineOperations operations = new EngineOperations(EngineFixture.config(stack));
        RecoveryRequest request = new RecoveryRequest(RecoveryMode.FROM_TABLE, false, Optional.empty(), "operator", "");

        assertThatThrownBy(() -> operations.recover(request, Clock.systemUTC(), line -> {
                    if (line.startsWith("the raw topics hold")) {
                        assertThatCode(() -> stack.execute("SELECT tailrace.emit('a.meanwhile')"))
                                .doesNotThrowAnyException();
                    }
                }))
                .hasMessageContaining("To keep them, run an engine");
        assertThat(operations.refusals()).isEmpty();
    }

    @Tag("long")
    @Test
    void futureEventWithoutInsertTimeIsNotPublishedAgain(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(INSERT_DATED.formatted("a.future", "2999-01-01"));
            awaitEventNames(stack, 1);
        }
        stack.execute("DELETE FROM tailrace.dated_event", "UPDATE tailrace.outbox SET payload = '1'");

        assertThat(recover(EngineFixture.config(stack), RecoveryMode.FROM_TABLE).publishedEvents())
                .isZero();
    }

    /** One event was published a month ago and updated just now, as scrubbing does. Retention has deleted its record. */
    private static TailraceConfig setUpExpiredRecord(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started();
                Admin admin = stack.admin()) {
            stack.execute(INSERT_DATED.formatted("a.published", "now"));
            String topic = fixture.topics.rawEvents();
            int partition = stack.reader()
                    .awaitCount(1, EngineFixture.TIMEOUT, topic)
                    .get(0)
                    .partition();
            admin.deleteRecords(Map.of(new TopicPartition(topic, partition), RecordsToDelete.beforeOffset(-1)))
                    .all()
                    .get();
        }
        RefusalTest.awaitNoSessions(stack);
        stack.execute("UPDATE tailrace.outbox SET occurred_at = now() - interval '30 days'");
        return EngineFixture.config(stack);
    }

    static void rewritePosition(TailraceConfig config, UnaryOperator<WalPosition> change) {
        EngineTopics topics = new EngineTopics(config);
        try (RawProducer producer = topics.createProducer()) {
            producer.initTransactions();
            producer.commit(change.apply(topics.lastPosition(topics.ids()).orElseThrow()));
        }
    }

    static RecoveryReport recover(TailraceConfig config, RecoveryMode mode) throws SQLException {
        return new EngineOperations(config)
                .recover(
                        new RecoveryRequest(mode, false, Optional.empty(), "operator", ""), Clock.systemUTC(), _ -> {});
    }

    private static List<String> awaitEventNames(Stack stack, int count) {
        return stack.reader().awaitCount(count, EngineFixture.TIMEOUT, stack.namespace() + ".raw.events").stream()
                .map(record -> EngineFixture.header(record, "ce_type"))
                .toList();
    }
}
