package io.tailrace.operations.replay;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.testkit.ReadCounts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests replaying and discarding a command's dead letter for each status of its row. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class CommandDeadLettersTest {

    private static final OperatorRequest DRY = new OperatorRequest("dry", "somebody", true);
    private static final OperatorRequest REQUEST = new OperatorRequest("real", "somebody", false);

    private static final String DEAD = id(1);
    private static final String LOCKED = id(2);
    private static final String DUPLICATED = id(3);
    private static final String COMPLETED = id(4);
    private static final String CANCELLED = id(5);
    private static final String PENDING = id(6);
    private static final String GONE = id(7);

    private Stack stack;
    private TailraceConfig config;
    private DeadLetterFixture dlq;
    private DeadLetterAdmin deadLetters;

    @BeforeEach
    void tables(Stack stack) throws SQLException {
        this.stack = stack;
        config = TableFixture.on(stack).config;
        dlq = new DeadLetterFixture(config);
        deadLetters = new DeadLetterAdmin(config);
    }

    @Test
    void dryRunPredictsReplayOutcomes() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        insertCommand(LOCKED, "DEAD", null);
        insertCommand(DUPLICATED, "DEAD", "nightly");
        insertCommand(id(9), "PENDING", "nightly");
        // An omitted payload does not matter, because the row has it.
        dlq.add(Topics.COMMANDS, DEAD, "k", "omitted", "");
        dlq.add(Topics.COMMANDS, LOCKED, "k", "inline", "{}");
        dlq.add(Topics.COMMANDS, DUPLICATED, "k", "inline", "{}");
        try (Connection worker = stack.connect()) {
            worker.setAutoCommit(false);
            worker.createStatement()
                    .execute("SELECT FROM tailrace.internal_command WHERE id = '" + LOCKED + "' FOR UPDATE");
            assertThat(outcomes(dryRunThatWritesNothing()))
                    .isEqualTo(
                            Map.of(DEAD, Outcome.WOULD_REPLAY, LOCKED, Outcome.RUNNING, DUPLICATED, Outcome.DUPLICATE));
            assertThat(outcomes(replay(REQUEST)))
                    .isEqualTo(Map.of(DEAD, Outcome.REPLAYED, LOCKED, Outcome.RUNNING, DUPLICATED, Outcome.DUPLICATE));
        }
    }

    @Test
    void dryRunSeesTheQueuedSuccessorOfADeadCommand() throws Exception {
        insertCommand(DEAD, "DEAD", "a");
        insertCommand(id(8), "PENDING", "tailrace.next:a");
        insertCommand(DUPLICATED, "DEAD", "tailrace.next:b");
        insertCommand(id(9), "PENDING", "b");
        dlq.add(Topics.COMMANDS, DEAD, "k", "inline", "{}");
        dlq.add(Topics.COMMANDS, DUPLICATED, "k", "inline", "{}");

        assertThat(outcomes(dryRunThatWritesNothing()))
                .isEqualTo(Map.of(DEAD, Outcome.DUPLICATE, DUPLICATED, Outcome.DUPLICATE));

        setKey(DEAD, "k", "halts = true");
        setKey(DUPLICATED, "j", "tenant_id = 'another'");
        assertThat(outcomes(dryRunThatWritesNothing()))
                .isEqualTo(Map.of(DEAD, Outcome.WOULD_REPLAY, DUPLICATED, Outcome.WOULD_REPLAY));
    }

    @Test
    void refusesAnInvalidNameUntilTheRowHasAValidOne() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        stack.execute("UPDATE tailrace.internal_command SET command_name = 'Billing::InvoiceJob'");
        dlq.addAll(Topics.COMMANDS, List.of(DEAD), "name-invalid");
        dlq.addAll(Topics.EVENTS, List.of(DEAD), "name-invalid");

        assertThat(outcomes(replay(REQUEST))).isEqualTo(Map.of(DEAD, Outcome.MALFORMED));
        assertThat(outcomes(deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST)))
                .isEqualTo(Map.of(DEAD, Outcome.MALFORMED));

        stack.execute("UPDATE tailrace.internal_command SET command_name = 'billing.invoice'");
        assertThat(outcomes(replay(REQUEST))).isEqualTo(Map.of(DEAD, Outcome.REPLAYED));
    }

    @Test
    void discardLogsInForEachBatchAndNotForEachRow() throws Exception {
        SqlRunner sql = new SqlRunner(stack.jdbcUrl());
        String logins = "SELECT sessions::text FROM pg_stat_database WHERE datname = current_database()";
        List<String> ids = sql.texts("INSERT INTO tailrace.internal_command (command_name, ordering_key, status)"
                + " SELECT 'mail', n, 'DEAD' FROM generate_series(1, 600) n RETURNING id::text");
        dlq.addAll(Topics.COMMANDS, ids, "rejected");
        long before = Long.parseLong(sql.texts(logins).get(0));

        ActionReport report = deadLetters.discard(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.copyOf(ids)), REQUEST);

        assertThat(report.count(Outcome.CLEARED)).isEqualTo(600);
        assertThat(sql.texts("SELECT DISTINCT status FROM tailrace.internal_command"))
                .containsExactly("CANCELLED");
        assertThat(Long.parseLong(sql.texts(logins).get(0)) - before).isLessThan(30);
    }

    @Test
    void strictReplayRefusesCommandWithNewerCompletedRows() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        insertCommand(LOCKED, "DEAD", null);
        setKey(DEAD, "k", "place = 50, failed_at = now() - interval '1 hour'");
        setKey(LOCKED, "j", "place = 50, failed_at = now() - interval '1 hour'");
        int n = 20;
        for (String set : List.of(
                "place = 51, completed_at = now()",
                "place = 49, completed_at = now()",
                "completed_at = now()",
                "completed_at = now() - interval '2 hours'")) {
            insertCommand(id(n), "COMPLETED", null);
            setKey(id(n++), "k", set);
        }
        insertCommand(id(n), "CANCELLED", null);
        setKey(id(n), "k", "place = 60, completed_at = now()");
        dlq.add(Topics.COMMANDS, DEAD, "k", "inline", "{}");
        dlq.add(Topics.COMMANDS, LOCKED, "j", "inline", "{}");

        assertThat(newer(dryRunThatWritesNothing())).isEqualTo(Map.of(DEAD, "2", LOCKED, "0"));
        assertThat(texts(replay(new OperatorRequest("strict", "somebody", false, true))))
                .isEqualTo(Map.of(DEAD, "newer-delivered: 2 newer rows of its key were delivered", LOCKED, "replayed"));
        assertThat(text("SELECT status FROM tailrace.internal_command WHERE id = '" + DEAD + "'"))
                .isEqualTo("DEAD");
        assertThat(newer(replay(REQUEST))).containsEntry(DEAD, "2");
    }

    @Test
    void replayScansTheTableOnceForAllBatches() throws Exception {
        int dead = 2 * DeadLetterTransactions.BATCH_ROWS + 1;
        int completed = 30_000;
        // As in a large table, the ids of a batch are then looked up in the index.
        stack.execute("ALTER DATABASE " + stack.database() + " SET enable_seqscan = off");
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, status, place, completed_at)
                SELECT 'job', 'k' || n, 'COMPLETED', 2, now() FROM generate_series(1, %s) n;
                INSERT INTO tailrace.internal_command (command_name, ordering_key, status, place)
                SELECT 'job', 'k' || n, 'DEAD', 1 FROM generate_series(1, %s) n;
                ANALYZE tailrace.internal_command""".formatted(completed, dead));
        try (Connection connection = stack.connect()) {
            String ids = "SELECT id FROM tailrace.internal_command WHERE status = 'DEAD'";
            dlq.addAll(Topics.COMMANDS, SqlRunner.list(connection, ids, row -> row.getString(1)), "rejected");
        }

        long read = ReadCounts.during(
                stack,
                "tailrace.internal_command",
                () -> assertThat(newer(replay(REQUEST)).values()).hasSize(dead).containsOnly("1"));

        assertThat(read).isLessThan(2L * completed);
    }

    private void setKey(String id, String key, String set) throws SQLException {
        stack.execute("UPDATE tailrace.internal_command SET ordering_key = '" + key + "', " + set + " WHERE id = '" + id
                + "'");
    }

    private static Map<String, String> newer(ActionReport report) {
        return report.rows().stream()
                .filter(row -> row.newer().isPresent())
                .collect(toMap(
                        row -> row.letter().rowId(),
                        row -> row.newer().map(Replay.NewerCount::text).orElse("?")));
    }

    @Test
    void replayClearsLettersOfFinishedRowsButNotOfPendingRows() throws Exception {
        insertCommand(COMPLETED, "COMPLETED", null);
        insertCommand(CANCELLED, "CANCELLED", null);
        insertCommand(PENDING, "PENDING", null);
        for (String each : List.of(COMPLETED, CANCELLED, PENDING, GONE, "no uuid")) {
            dlq.add(Topics.COMMANDS, each, "k", "inline", "{}");
        }
        assertThat(texts(dryRunThatWritesNothing()))
                .isEqualTo(Map.of(
                        COMPLETED,
                        "would-clear: row completed",
                        CANCELLED,
                        "would-clear: row cancelled",
                        PENDING,
                        "already-requeued",
                        GONE,
                        "would-clear: row gone",
                        "no uuid",
                        "would-clear: row gone"));
        ActionReport report = replay(REQUEST);
        assertThat(texts(report))
                .isEqualTo(Map.of(
                        COMPLETED,
                        "cleared: row completed",
                        CANCELLED,
                        "cleared: row cancelled",
                        PENDING,
                        "already-requeued",
                        GONE,
                        "cleared: row gone",
                        "no uuid",
                        "cleared: row gone"));
        assertThat(report.isDone()).isTrue();
        assertThat(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL))
                .extracting(DeadLetter::rowId)
                .containsExactly(PENDING);
        assertThat(stack.reader().uncommitted().read(config.topicNames().retry(Topics.COMMANDS)))
                .isEmpty();
    }

    @Test
    void keepsLetterWhenRowBecomesPendingBeforeFencing() throws Exception {
        dlq.add(Topics.COMMANDS, GONE, "k", "inline", "{}");
        CommandDeadLetters racing = new CommandDeadLetters(config, REQUEST, rows -> {
            insertPending(GONE);
            return deadLetters.list(Topics.COMMANDS, rows);
        });
        ActionReport report =
                racing.replay(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL), Replay.Conditions.NONE);
        assertThat(texts(report)).isEqualTo(Map.of(GONE, "already-requeued"));
        assertThat(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL)).hasSize(1);
    }

    @Test
    void replaysACommandWhoseHeadersAnEarlierReleaseHasRefused() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        stack.execute("UPDATE tailrace.internal_command SET headers = '{\"request\": null, \"total\": 1}'");
        dlq.addMalformed(Topics.COMMANDS, DEAD, "capture");

        assertThat(outcomes(replay(REQUEST))).isEqualTo(Map.of(DEAD, Outcome.REPLAYED));
    }

    @Test
    void malformedCommandIsRefusedIfDeadAndClearedIfCancelled() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        insertCommand(CANCELLED, "CANCELLED", null);
        stack.execute("UPDATE tailrace.internal_command SET headers = '[]'");
        dlq.addMalformed(Topics.COMMANDS, DEAD, "handler");
        dlq.addMalformed(Topics.COMMANDS, CANCELLED, "handler");
        assertThat(texts(dryRunThatWritesNothing()))
                .isEqualTo(Map.of(DEAD, "malformed: insert a corrected row", CANCELLED, "would-clear: row cancelled"));
        ActionReport report = replay(REQUEST);
        assertThat(texts(report))
                .isEqualTo(Map.of(DEAD, "malformed: insert a corrected row", CANCELLED, "cleared: row cancelled"));
        assertThat(report.isDone()).isFalse();
        assertThat(text("SELECT status FROM tailrace.internal_command WHERE id = '" + DEAD + "'"))
                .isEqualTo("DEAD");
    }

    @Test
    void discardCancelsDeadCommandAndKeepsLetterOfPendingCommand() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        insertCommand(LOCKED, "DEAD", null);
        insertCommand(PENDING, "PENDING", null);
        Set<String> all = Set.of(DEAD, LOCKED, PENDING, GONE);
        for (String each : all) {
            dlq.add(Topics.COMMANDS, each, "k", "inline", "{}");
        }
        Map<String, String> kept = Map.of(PENDING, "already-requeued", LOCKED, "running");
        try (Connection worker = stack.connect()) {
            worker.setAutoCommit(false);
            worker.createStatement()
                    .execute("SELECT FROM tailrace.internal_command WHERE id = '" + LOCKED + "' FOR UPDATE");
            assertThat(texts(deadLetters.discard(Topics.COMMANDS, DeadLetterFilter.ofRows(all), DRY)))
                    .containsAllEntriesOf(kept)
                    .containsEntry(DEAD, "would-clear: row dead, it is cancelled first")
                    .containsEntry(GONE, "would-clear: row gone");
            assertThat(status(DEAD)).isEqualTo("DEAD");
            assertThat(texts(deadLetters.discard(Topics.COMMANDS, DeadLetterFilter.ofRows(all), REQUEST)))
                    .containsAllEntriesOf(kept)
                    .containsEntry(DEAD, "cleared: row dead, cancelled")
                    .containsEntry(GONE, "cleared: row gone");
        }
        assertThat(List.of(status(DEAD), status(LOCKED), status(PENDING)))
                .containsExactly("CANCELLED", "DEAD", "PENDING");
        assertThat(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL))
                .extracting(DeadLetter::rowId)
                .containsExactlyInAnyOrder(LOCKED, PENDING);
    }

    private String status(String id) throws SQLException {
        return text("SELECT status FROM tailrace.internal_command WHERE id = '" + id + "'");
    }

    @Test
    void replayWritesAuditRecord() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        insertCommand(PENDING, "PENDING", null);
        dlq.add(Topics.COMMANDS, DEAD, "k", "inline", "{}");
        dlq.add(Topics.COMMANDS, PENDING, "k", "inline", "{}");
        dryRunThatWritesNothing();
        replay(REQUEST);
        assertThat(stack.reader().read(config.topicNames().operations()))
                .extracting(record -> TopicReader.text(record.key()), record -> TopicReader.text(record.value()))
                .containsExactly(tuple(
                        "requeue/commands/" + DEAD + "/real",
                        "requeue asked for: of=commands row=" + DEAD + " reason=no-route by=somebody"));
    }

    @Test
    void reportsRowsProcessedBeforeFailure() throws Exception {
        insertCommand(DEAD, "DEAD", null);
        dlq.add(Topics.COMMANDS, DEAD, "k", "inline", "{}");
        dlq.add(Topics.COMMANDS, GONE, "k", "inline", "{}");
        List<DeadLetter> letters = deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL);
        CommandDeadLetters failing = new CommandDeadLetters(config, REQUEST, _ -> {
            throw new KafkaException("the broker is away");
        });
        ActionReport report = failing.replay(letters, Replay.Conditions.NONE);
        assertThat(report.completion()).isEqualTo(Completion.FAILED);
        assertThat(report.because()).isEqualTo("the broker is away");
        assertThat(outcomes(report)).isEqualTo(Map.of(DEAD, Outcome.REPLAYED));
        assertThat(report.remaining()).isEqualTo(1);
        assertThat(report.isDone()).isFalse();
        List<DeadLetter> gone =
                letters.stream().filter(each -> each.rowId().equals(GONE)).toList();
        assertThatThrownBy(() -> failing.replay(gone, Replay.Conditions.NONE))
                .as("nothing was done")
                .hasMessage("the broker is away");
    }

    @Test
    void emptyFencedReportIsNotDone() {
        assertThat(new ActionReport(REQUEST, List.of(), 0, Completion.FENCED).isDone())
                .isFalse();
        assertThat(new ActionReport(REQUEST, List.of(), 0, Completion.COMPLETE).isDone())
                .isTrue();
    }

    @Test
    void malformedControlRecordCanBeDiscardedButNotReplayed() throws Exception {
        String request = "shop.raw.commands-0@7";
        dlq.addMalformed(Topics.COMMANDS, request, "control");
        assertThat(texts(replay(REQUEST)))
                .isEqualTo(
                        Map.of(
                                request,
                                "malformed: a control record, not a row: if it was an operator's action, repeat that; then discard this letter"));
        assertThat(texts(deadLetters.discard(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(request)), REQUEST)))
                .isEqualTo(Map.of(request, "cleared: a control record, not a row"));
        assertThat(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL)).isEmpty();
    }

    @Test
    void keepsLetterOfAnotherDatabase() throws Exception {
        TailraceConfig elsewhere =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "elsewhere");
        new DeadLetterFixture(elsewhere).add(Topics.COMMANDS, GONE, "k", "inline", "{}");
        assertThat(outcomes(replay(REQUEST))).isEqualTo(Map.of(GONE, Outcome.NOT_FOUND));
        assertThat(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL)).hasSize(1);
    }

    private void insertPending(String id) {
        try {
            insertCommand(id, "PENDING", null);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Asserts that a dry run writes no record, registers no transactional id, and neither changes nor locks (xmax) a
     * row.
     */
    private ActionReport dryRunThatWritesNothing() throws Exception {
        Map<TopicPartition, Long> ends = endOffsets();
        String rows = rows();
        ActionReport report = replay(DRY);
        assertThat(endOffsets()).isEqualTo(ends);
        assertThat(rows()).isEqualTo(rows);
        try (Admin admin = stack.admin()) {
            assertThat(admin.listTransactions().all().get())
                    .noneMatch(listing -> listing.transactionalId()
                            .startsWith(config.namespace().value()));
        }
        return report;
    }

    private Map<TopicPartition, Long> endOffsets() throws Exception {
        try (Admin admin = stack.admin()) {
            List<String> ours = admin.listTopics().names().get().stream()
                    .filter(topic -> topic.startsWith(config.namespace().value() + "."))
                    .toList();
            Map<TopicPartition, OffsetSpec> partitions =
                    admin.describeTopics(ours).allTopicNames().get().values().stream()
                            .flatMap(topic -> topic.partitions().stream()
                                    .map(each -> new TopicPartition(topic.name(), each.partition())))
                            .collect(toMap(partition -> partition, _ -> OffsetSpec.latest()));
            return admin.listOffsets(partitions).all().get().entrySet().stream()
                    .collect(toMap(Map.Entry::getKey, end -> end.getValue().offset()));
        }
    }

    private String rows() throws SQLException {
        return text("SELECT string_agg(concat(ctid, xmin, xmax, to_jsonb(c)), E'\\n' ORDER BY id)"
                + " FROM tailrace.internal_command c");
    }

    private String text(String query) throws SQLException {
        try (Connection connection = stack.connect();
                var found = connection.createStatement().executeQuery(query)) {
            found.next();
            return String.valueOf(found.getString(1));
        }
    }

    private void insertCommand(String id, String status, @org.jspecify.annotations.Nullable String dedupKey)
            throws SQLException {
        stack.execute("INSERT INTO tailrace.internal_command (id, command_name, status, dedup_key) VALUES ('" + id
                + "', 'mail', '" + status + "', " + (dedupKey == null ? "NULL" : "'" + dedupKey + "'") + ")");
    }

    private ActionReport replay(OperatorRequest request) {
        return deadLetters.replay(Topics.COMMANDS, DeadLetterFilter.ALL, request);
    }

    private static Map<String, Outcome> outcomes(ActionReport report) {
        return report.rows().stream().collect(toMap(row -> row.letter().rowId(), Replay.LetterResult::outcome));
    }

    private static Map<String, String> texts(ActionReport report) {
        return report.rows().stream().collect(toMap(row -> row.letter().rowId(), Replay.LetterResult::text));
    }

    private static String id(int n) {
        return new UUID(0x0190b7a000007000L, 0x8000000000000000L + n).toString();
    }
}
