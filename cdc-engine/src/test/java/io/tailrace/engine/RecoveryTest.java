package io.tailrace.engine;

import static io.tailrace.engine.EngineFixture.config;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.recovery.RecoveryReport;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.engine.recovery.RecoveryRequest.RecoveryMode;
import io.tailrace.kafka.topic.Horizon;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that after each kind of recovery an engine starts and the raw topics hold every row exactly once. */
@RealParts
@Tag("ci")
class RecoveryTest {

    /** Inserted once before the gap and once during it. */
    private static final String RICH_ROW = """
            INSERT INTO tailrace.outbox (event_name, event_version, ordering_key, payload, headers, tenant_id, user_roles, traceparent)
            VALUES ('sales.order-placed', 2, 'k%s', '{"n": 1e3, "n": "ü"}', '{"colour": "blue"}', 't', 'a,b', '00-x')""";

    private static final String CARD_ROW = """
            INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, headers)
            VALUES (lpad('%d', 32, '0')::uuid, 'a.card', 'k', '{"card": %s}', %s)""";

    @Test
    void recoveryThatLosesItsLeaseSaysSoAndCanBeRepeated(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(EngineFixture.dropSlotSql(slot(stack)), RICH_ROW.formatted(1));
        RecoveryRequest request = request(RecoveryMode.FROM_TABLE, false);
        String endLease = """
                SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
                 WHERE datname = current_database() AND application_name LIKE 'tailrace-lease-%'""";
        Consumer<String> endLeaseAtEachStep =
                _ -> assertThatCode(() -> stack.execute(endLease)).doesNotThrowAnyException();

        assertThatThrownBy(() ->
                        new EngineOperations(config(stack)).recover(request, Clock.systemUTC(), endLeaseAtEachStep))
                .hasMessageContainingAll("The lease on the slot is lost", "try again");
        assertThat(recover(stack, request).publishedEvents()).isOne();
    }

    /** A null that the application wrote is no sign of scrubbing. */
    @Test
    void withholdsAndReportsScrubbedRows(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)),
                CARD_ROW.formatted(1, "null", "'{\"tailrace-scrubbed\":\"true\"}'"),
                CARD_ROW.formatted(2, "null", "'{\"note\":\"tailrace-scrubbed\"}'"),
                CARD_ROW.formatted(3, "4711", "NULL"));

        for (boolean isDryRun : List.of(true, false)) {
            RecoveryReport report = recoverWithSecret(stack, isDryRun);
            assertThat(report.compared().orElseThrow().events().missing()).isEqualTo(2);
            assertThat(report.notes())
                    .anySatisfy(note -> assertThat(note).contains("withheld: 1 event", new UUID(0, 1).toString()));
        }
        assertThat(publishedCards(stack)).containsExactly(2L, 3L);
        assertThat(auditRecords(stack)).singleElement().asString().contains("\"withheldEvents\":1");
    }

    /** Earlier releases left no mark. */
    @Test
    void withholdsOlderRowWithANullSecretUnlessItWasNeverPublished(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(
                "INSERT INTO tailrace.unmarked_scrubs VALUES ('infinity')",
                CARD_ROW.formatted(1, "null", "NULL"),
                CARD_ROW.formatted(2, "4711", "NULL"));
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.reader().awaitCount(2, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        stack.execute(EngineFixture.dropSlotSql(slot(stack)), CARD_ROW.formatted(3, "null", "NULL"));
        assertThat(recoverWithSecret(stack, false).publishedEvents()).isOne();

        deleteRawEvents(stack);
        // The engine's start has set the end of the upgrade a month ahead.
        stack.execute(
                "UPDATE tailrace.unmarked_scrubs SET until = now() WHERE until < now() + interval '31 days'",
                CARD_ROW.formatted(4, "null", "NULL"));
        assertThat(recoverWithSecret(stack, false).notes()).anyMatch(note -> note.contains("withheld: 2 events"));
        assertThat(publishedCards(stack)).containsExactly(2L, 4L);
    }

    @Test
    void doubtsOnlyRowsThatAnEarlierReleaseCanHaveScrubbedAndOffersAWayOut(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String inbox = "INSERT INTO tailrace.delivery (subscription, event_id, status, rerun) VALUES ('s', '%s', %s)";
        stack.execute(
                "INSERT INTO tailrace.unmarked_scrubs VALUES ('infinity')",
                CARD_ROW.formatted(1, "null", "NULL"),
                CARD_ROW.formatted(2, "null", "NULL"),
                inbox.formatted(new UUID(0, 2), "'PENDING', 1"),
                CARD_ROW.formatted(3, "null", "NULL"),
                inbox.formatted(new UUID(0, 3), "'DEAD', NULL"),
                CARD_ROW.formatted(4, "4711, \"CARD\": null", "NULL"));
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.reader().awaitCount(4, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        await().atMost(EngineFixture.TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> stack.execute(
                        "SELECT pg_replication_slot_advance('%s', pg_current_wal_lsn())".formatted(slot(stack))));
        deleteRawEvents(stack);
        stack.execute(CARD_ROW.formatted(5, "null", "NULL"));
        String wayOut = "UPDATE \"tailrace\".\"unmarked_scrubs\" SET until = '-infinity'";

        // The later recoveries find a moved slot, and a raw topic that looks whole.
        for (boolean isDryRun : List.of(true, false, true, false)) {
            RecoveryReport report = recoverWithSecret(stack, isDryRun);
            assertThat(report.notes()).anySatisfy(note -> assertThat(note).contains("withheld: 2 events", wayOut));
            assertThat(report.compared().orElseThrow().withheld().idsInDoubt())
                    .containsExactly(new UUID(0, 1), new UUID(0, 2));
        }
        assertThat(publishedCards(stack)).containsExactly(3L, 4L, 5L);

        stack.execute(wayOut);
        assertThat(recoverWithSecret(stack, false).publishedEvents()).isEqualTo(2);
        assertThat(publishedCards(stack)).containsExactlyInAnyOrder(1L, 2L, 3L, 4L, 5L);
    }

    private static void deleteRawEvents(Stack stack) throws Exception {
        String raw = stack.namespace() + ".raw.events";
        try (Admin admin = stack.admin()) {
            admin.deleteTopics(List.of(raw)).all().get();
        }
        await().atMost(EngineFixture.TIMEOUT).until(() -> !stack.topics().contains(raw));
    }

    private static RecoveryReport recoverWithSecret(Stack stack, boolean isDryRun) throws SQLException {
        RedactConfig secrets = new RedactConfig(Map.of("*", List.of("card")), Map.of(), RedactConfig.Scrub.ON_DONE);
        return new EngineOperations(config(stack).with(secrets))
                .recover(request(RecoveryMode.FROM_TABLE, isDryRun), Clock.systemUTC(), _ -> {});
    }

    private static List<Long> publishedCards(Stack stack) {
        return named(stack, "raw.events", "a.card").stream()
                .map(record -> UUID.fromString(EngineFixture.header(record, "ce_id")))
                .map(UUID::getLeastSignificantBits)
                .toList();
    }

    @Test
    void recoveredRowsNameTheSecretsThatWereDeclaredInTheGap(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)),
                "SELECT tailrace.declare_secret('event', 'sales.*', 'n')",
                RICH_ROW.formatted(1));

        recover(stack, request(RecoveryMode.FROM_TABLE, false));

        assertThat(named(stack, "raw.events", "sales.order-placed"))
                .extracting(record -> TopicReader.header(record, "tailrace-secrets"))
                .containsExactly("n");
    }

    @Test
    void publishesRowsCommittedWhileSlotWasMissing(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(
                    RICH_ROW.formatted(1),
                    "INSERT INTO tailrace.internal_command (command_name, run_at) VALUES ('bill', '2020-01-01 00:00:00.0001Z')",
                    "INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('00000000-0000-7000-8000-000000000001', 'a.twice', '1')");
            stack.reader().awaitCount(2, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawCommands());
        }
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)),
                RICH_ROW.formatted(2),
                "INSERT INTO tailrace.outbox (event_name, payload_binary, content_type) VALUES ('a.binary', '\\x00ff', 'x/y')",
                "INSERT INTO tailrace.outbox (event_name, headers) VALUES ('a.malformed', '[]')",
                "INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('00000000-0000-7000-8000-000000000001', 'a.twice', '2')",
                "INSERT INTO tailrace.outbox (event_name) SELECT 'a.many' FROM generate_series(1, 500)",
                "INSERT INTO tailrace.internal_command (command_name, run_at) VALUES ('bill', '2020-01-01 00:00:00.0001Z')",
                "INSERT INTO tailrace.internal_command (command_name, run_at) VALUES ('never', 'infinity')",
                "INSERT INTO tailrace.internal_command (command_name, status) VALUES ('done', 'COMPLETED')");

        RecoveryReport dry = recover(stack, request(RecoveryMode.FROM_TABLE, true));
        assertThat(dry.compared().orElseThrow().events().missing()).isEqualTo(504);
        assertThat(countSlots(stack)).as("a dry run creates no slot").isZero();

        RecoveryReport report =
                OpenTransactionRecovery.recover(stack, config(stack), request(RecoveryMode.FROM_TABLE, false));

        assertThat(report.publishedEvents()).isEqualTo(504);
        assertThat(report.publishedCommands()).isEqualTo(2);
        assertThat(report.compared().orElseThrow().commands().finished()).isEqualTo(1);
        assertThat(report.refusals()).singleElement().asString().contains("is gone");
        assertThat(report.epoch()).isEqualTo(1);
        assertPublishedOnce(stack);
        assertThat(named(stack, "raw.events", "a.twice"))
                .as("only the missing one of two rows with the same id is added")
                .extracting(record -> TopicReader.text(record.value()))
                .containsExactly("1", "2");
        List<ConsumerRecord<byte[], byte[]>> rich = named(stack, "raw.events", "sales.order-placed");
        assertThat(stableHeaders(rich.get(1))).isEqualTo(stableHeaders(rich.get(0)));
        assertThat(rich.get(1).value()).isEqualTo(rich.get(0).value());
        List<ConsumerRecord<byte[], byte[]>> bills = named(stack, "raw.commands", "bill");
        assertThat(stableHeaders(bills.get(1)))
                .isEqualTo(stableHeaders(bills.get(0)))
                .containsEntry("tailrace-not-before", "1577836800001");
        assertThat(named(stack, "raw.commands", "never")
                        .get(0)
                        .headers()
                        .lastHeader("tailrace-not-before")
                        .value())
                .asString()
                .isEqualTo(Long.toString(Long.MAX_VALUE));
        assertThat(auditRecords(stack))
                .singleElement()
                .asString()
                .contains(
                        "\"act\":\"engine recover --from-table\"",
                        "\"fromLsn\":\"" + report.gapFrom() + "\"",
                        "\"toLsn\":\"" + report.gapTo() + "\"",
                        "\"publishedEvents\":504",
                        "\"note\":\"INC-1\"");
        // A second recovery finds nothing missing.
        assertThat(recover(stack, request(RecoveryMode.FROM_TABLE, false)).publishedEvents())
                .isZero();
    }

    @Test
    void derivesLostControlMessagesFromRows(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String dead = "00000000-0000-7000-8000-00000000000d";
        String moved = "00000000-0000-7000-8000-00000000000a";
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(
                    insertCommand(dead),
                    insertCommand(moved),
                    insertCommand("00000000-0000-7000-8000-00000000000b"),
                    "UPDATE tailrace.internal_command SET status = 'DEAD', turn = 3, place = 7, attempts = 2, last_error = 'x' WHERE id = '"
                            + dead + "'");
            stack.reader().awaitCount(3, EngineFixture.TIMEOUT, fixture.topics.rawCommands());
        }
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)),
                "SELECT tailrace.requeue_command('" + dead + "')",
                "SELECT tailrace.reschedule_command('" + moved + "', '2030-01-01Z')");
        Instant beforeRecovery = Instant.now();

        RecoveryReport report = recover(stack, request(RecoveryMode.FROM_TABLE, false));

        assertThat(report.publishedCommands()).isZero();
        assertThat(report.publishedActions()).isEqualTo(2);
        Map<String, Map<String, @Nullable String>> actions = new HashMap<>();
        stack
                .reader()
                .await(
                        "acts",
                        records -> records.size() >= 5,
                        EngineFixture.TIMEOUT,
                        stack.namespace() + ".raw.commands")
                .stream()
                .filter(record -> "control".equals(EngineFixture.header(record, "tailrace-kind")))
                .forEach(record -> actions.put(EngineFixture.header(record, "ce_id"), TopicReader.headers(record)));
        assertThat(actions).containsOnlyKeys(dead, moved);
        assertThat(actions.get(dead))
                .containsEntry("tailrace-control", "requeue")
                .containsEntry("tailrace-turn", "4")
                .containsEntry("tailrace-place", "0:7")
                .containsEntry("ce_type", "bill");
        assertThat(actions.get(moved))
                .containsEntry("tailrace-control", "reschedule")
                .containsEntry("tailrace-not-before", "1893456000000");
        // A later time would release scheduled commands ahead of those that the new slot still holds.
        assertThat(actions.values())
                .allSatisfy(action -> assertThat(Instant.parse(String.valueOf(action.get("ce_time"))))
                        .isBefore(beforeRecovery));
    }

    private static String insertCommand(String id) {
        return "INSERT INTO tailrace.internal_command (id, command_name, run_at) VALUES ('" + id
                + "', 'bill', '2029-01-01Z')";
    }

    @Test
    void interruptedRecoveryNeitherLosesNorDuplicatesRows(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)),
                "INSERT INTO tailrace.outbox (event_name) SELECT 'a.gap' FROM generate_series(1, 5000)");

        int[] first = {0};
        assertThatThrownBy(() -> new EngineOperations(config(stack))
                        .recover(request(RecoveryMode.FROM_TABLE, false), Clock.systemUTC(), line -> {
                            if (line.startsWith("published")) {
                                first[0] = Integer.parseInt(line.replaceAll("\\D", ""));
                                throw new IllegalStateException("killed");
                            }
                        }))
                .hasMessage("killed");
        stack.reader().awaitCount(first[0] + 1, EngineFixture.TIMEOUT, stack.namespace() + ".raw.events");
        assertThat(named(stack, "raw.events", "a.gap").size())
                .isEqualTo(first[0])
                .isLessThan(5000);
        assertThat(countSlots(stack)).isEqualTo(1);
        try (EngineFixture fixture = new EngineFixture(stack)) {
            assertThatThrownBy(fixture::started).isInstanceOf(StartRefused.class);
        }
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.meanwhile')");

        assertThat(recover(stack, request(RecoveryMode.FROM_TABLE, false)).publishedEvents())
                .isEqualTo(5001 - first[0]);

        assertPublishedOnce(stack);
    }

    @Test
    void recoversFromLostPosition(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.after')");
        RefusalTest.deletePosition(stack);

        RecoveryReport report = recover(stack, request(RecoveryMode.FROM_TABLE, false));

        assertThat(report.publishedEvents()).isEqualTo(1);
        // Without a position, a recreated topic cannot be ruled out.
        assertThat(report.epoch()).isEqualTo(2);
        assertPublishedOnce(stack);
    }

    @Test
    void publishesRowsOlderThanSlot(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)), "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
        assertThat(recover(stack, request(RecoveryMode.FROM_TABLE, false)).publishedEvents())
                .isEqualTo(1);
        assertPublishedOnce(stack);
    }

    /** Retention has emptied a partition, as happens with few keys, so the topic's history is unknown. */
    @Test
    void publishesTransactionThatWasOpenAtLastPosition(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String rawEvents = stack.namespace() + ".raw.events";
        try (Connection late = stack.connect()) {
            late.setAutoCommit(false);
            try (EngineFixture fixture = new EngineFixture(stack).started()) {
                stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.forgotten')");
                stack.execute("UPDATE tailrace.outbox SET occurred_at = now() - interval '30 days'");
                stack.reader().awaitCount(1, EngineFixture.TIMEOUT, rawEvents);
                try (Statement statement = late.createStatement()) {
                    statement.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.late')");
                }
                stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
                stack.reader().awaitCount(2, EngineFixture.TIMEOUT, rawEvents);
            }
            ConsumerRecord<byte[], byte[]> expired =
                    named(stack, "raw.events", "a.forgotten").get(0);
            ConsumerRecord<byte[], byte[]> before =
                    named(stack, "raw.events", "a.before").get(0);
            stack.execute(EngineFixture.dropSlotSql(slot(stack)));
            late.commit();
            try (Admin admin = stack.admin()) {
                // Keeps the other record: its row is recent and would count as missing.
                long upTo = expired.partition() == before.partition() ? before.offset() : expired.offset() + 1;
                admin.deleteRecords(Map.of(
                                new TopicPartition(rawEvents, expired.partition()), RecordsToDelete.beforeOffset(upTo)))
                        .all()
                        .get();
            }
        }

        Clock later = Clock.offset(Clock.systemUTC(), Duration.ofDays(20));
        assertThatThrownBy(() -> new EngineOperations(config(stack))
                        .recover(request(RecoveryMode.FROM_TABLE, true), later, _ -> {}))
                .isInstanceOf(StartRefused.class)
                .satisfies(refusal -> {
                    Instant advised = Instant.parse(String.valueOf(refusal.getMessage())
                            .replaceFirst("(?s).*--from-table --since (\\S+).*", "$1"));
                    RecoveryRequest dryRun =
                            new RecoveryRequest(RecoveryMode.FROM_TABLE, true, Optional.of(advised), "test", "");
                    assertThat(new EngineOperations(config(stack))
                                    .recover(dryRun, later, _ -> {})
                                    .compared()
                                    .orElseThrow()
                                    .events()
                                    .missing())
                            .as("the advised time includes the row of the open transaction")
                            .isEqualTo(1);
                });
        RecoveryReport report = recover(stack, request(RecoveryMode.FROM_TABLE, false));

        assertThat(report.publishedEvents()).isEqualTo(1);
        assertThat(report.compared().orElseThrow().events().older()).isEqualTo(1);
        assertThat(named(stack, "raw.events", "a.late").size()).isEqualTo(1);
    }

    @Test
    void recreatedRawTopicIsRefusedAndRecoveryRaisesEpoch(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String rawEvents = stack.namespace() + ".raw.events";
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, rawEvents);
        }
        try (Admin admin = stack.admin()) {
            admin.deleteTopics(List.of(rawEvents)).all().get();
        }
        try (EngineFixture fixture = new EngineFixture(stack)) {
            assertThatThrownBy(fixture::started)
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("Topic " + rawEvents + " was deleted and recreated");
        }

        RecoveryReport report = recover(stack, request(RecoveryMode.FROM_TABLE, false));

        assertThat(report.publishedEvents()).isEqualTo(1);
        assertThat(report.epochBefore()).isEqualTo(1);
        assertThat(report.epoch()).isEqualTo(2);
        assertPublishedOnce(stack);
        assertThat(stack.reader().read(rawEvents))
                .extracting(record -> TopicReader.header(record, "tailrace-seq"))
                .containsOnly("2");
    }

    @Test
    @Tag("long")
    void laterRecoveryLeavesOlderRowsToTheEarlierTopic(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String rawEvents = stack.namespace() + ".raw.events";
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        try (Admin admin = stack.admin()) {
            admin.deleteTopics(List.of(rawEvents)).all().get();
        }
        Instant since = Instant.now();
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.since')");
        assertThat(recover(stack, since(since)).publishedEvents()).isEqualTo(1);

        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.gap')");
        assertThat(recover(stack, request(RecoveryMode.FROM_TABLE, false)).notes())
                .anyMatch(note -> note.contains("took over from another at " + since));
        assertThat(stack.reader().read(rawEvents))
                .extracting(record -> EngineFixture.header(record, "ce_type"))
                .containsExactlyInAnyOrder("a.since", "a.gap");

        assertThat(recover(stack, since(Instant.EPOCH)).publishedEvents()).isEqualTo(1);
        assertThat(Horizon.read(config(stack))).map(Horizon::time).contains(Instant.EPOCH);
    }

    /** A move leaves such a horizon. A transaction that wrote before it may have committed after the position. */
    @Test
    @Tag("long")
    void refusesToChooseTimeUntilEngineHasPassedHorizon(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        new EngineFixture(stack).started().close();
        String rawEvents = new EngineTopics(config(stack)).ids().rawEvents();
        new Horizon(rawEvents, Instant.now().plusSeconds(60)).store(config(stack));

        assertThatThrownBy(() -> recover(stack, request(RecoveryMode.FROM_TABLE, true)))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("Start an engine", "tailrace engine recover --from-table --since 2");
    }

    @Test
    void acceptGapWritesAuditRecordAndPublishesNothing(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        assertThatThrownBy(() -> recover(stack, request(RecoveryMode.ACCEPT_GAP, false)))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("There is no gap to accept");
        stack.execute(
                EngineFixture.dropSlotSql(slot(stack)), "INSERT INTO tailrace.outbox (event_name) VALUES ('a.gap')");

        recover(stack, request(RecoveryMode.ACCEPT_GAP, false));

        assertThat(auditRecords(stack))
                .singleElement()
                .asString()
                .contains("\"act\":\"engine recover --accept-gap\"", "\"by\":\"ann\"", "\"note\":\"INC-1\"", "is gone");
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.after')");
            assertThat(stack.reader().awaitCount(2, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .extracting(record -> EngineFixture.header(record, "ce_type"))
                    .containsExactlyInAnyOrder("a.before", "a.after");
        }
    }

    @Test
    void refusesRecoveryWhileEngineRuns(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThatThrownBy(() -> recover(stack, request(RecoveryMode.FROM_TABLE, false)))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageMatching(
                            "An engine runs for slot \\S+ \\(PostgreSQL backend \\d+, a client at 127.0.0.1:\\d+.*");
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
            assertThat(fixture.registry
                            .get("tailrace.engine.restarts")
                            .counter()
                            .count())
                    .isZero();
        }
    }

    private static RecoveryRequest request(RecoveryMode mode, boolean dryRun) {
        return new RecoveryRequest(mode, dryRun, Optional.empty(), "ann", "INC-1");
    }

    private static RecoveryRequest since(Instant time) {
        return new RecoveryRequest(RecoveryMode.FROM_TABLE, false, Optional.of(time), "ann", "INC-1");
    }

    private static RecoveryReport recover(Stack stack, RecoveryRequest request) throws SQLException {
        return new EngineOperations(config(stack)).recover(request, Clock.systemUTC(), _ -> {});
    }

    /** Starts an engine, waits for one more row and compares the topics with the tables. */
    private static void assertPublishedOnce(Stack stack) throws Exception {
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.last')");
            stack.reader()
                    .await(
                            "the last row",
                            records -> records.stream()
                                    .anyMatch(record -> "a.last".equals(EngineFixture.header(record, "ce_type"))),
                            EngineFixture.TIMEOUT,
                            fixture.topics.rawEvents());
        }
        assertThat(RowCounts.inTopic(stack.reader().read(stack.namespace() + ".raw.events")))
                .isEqualTo(RowCounts.inTable(stack, "SELECT id, count(*) FROM tailrace.outbox GROUP BY id"));
        assertThat(RowCounts.inTopic(stack.reader().read(stack.namespace() + ".raw.commands")))
                .isEqualTo(RowCounts.inTable(
                        stack,
                        "SELECT id, count(*) FROM tailrace.internal_command WHERE status = 'PENDING' GROUP BY id"));
    }

    private static long countSlots(Stack stack) throws SQLException {
        return RowCounts.inTable(
                        stack,
                        "SELECT 'slots', count(*) FROM pg_replication_slots WHERE slot_name = '" + slot(stack) + "'")
                .getOrDefault("slots", 0L);
    }

    private static List<ConsumerRecord<byte[], byte[]>> named(Stack stack, String topic, String name) {
        return stack.reader().read(stack.namespace() + "." + topic).stream()
                .filter(record -> name.equals(EngineFixture.header(record, "ce_type")))
                .sorted(java.util.Comparator.comparingLong(ConsumerRecord::timestamp))
                .toList();
    }

    /** The headers that must be equal for two rows with the same content. */
    private static Map<String, @Nullable String> stableHeaders(ConsumerRecord<byte[], byte[]> record) {
        Map<String, @Nullable String> headers = new HashMap<>(TopicReader.headers(record));
        Stream.of("ce_id", "ce_time", "tailrace-xid", "ce_partitionkey").forEach(headers::remove);
        return headers;
    }

    private static List<String> auditRecords(Stack stack) {
        return stack.reader().read(stack.namespace() + ".operations").stream()
                .filter(record -> String.valueOf(TopicReader.text(record.key())).startsWith("engine-recover/"))
                .map(record -> String.valueOf(TopicReader.text(record.value())))
                .toList();
    }

    private static String slot(Stack stack) {
        return "tailrace_" + stack.namespace() + "_" + stack.database();
    }
}
