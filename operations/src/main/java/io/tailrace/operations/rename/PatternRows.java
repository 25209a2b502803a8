package io.tailrace.operations.rename;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.record.Reason;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.subscription.InboxEventLoader;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.CorrectionTable;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.SubscriptionStartTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * The inbox rows, dead letters and pauses that one subscription has for some of its events. Each method can be interrupted
 * and repeated. Opens its clients for each call. Thread-safe.
 *
 * @param config restricted to one source
 */
record PatternRows(TailraceConfig config, String subscription, Selection selection) {

    private static final int BATCH_ROWS = 5_000;

    /** Bounds the payloads and the dead letters in memory. */
    private static final int BATCH_EVENTS = 100;

    private static final int BATCH_LETTERS = 50_000;

    private static final String OPEN = """
            SELECT event_id, event_name FROM ${inbox}
             WHERE subscription = ? AND source = ? AND status IN ('PENDING', 'DEAD') AND event_name IS NOT NULL
             ORDER BY place DESC""";

    private static final String PAGE = """
            SELECT event_id, event_name, status IN ('PENDING', 'DEAD') FROM ${inbox}
             WHERE subscription = ? AND event_id ${comparison} ? ORDER BY event_id LIMIT ${batch_rows}""";

    /** An event that was set aside has its handler now. A cancelled row is what a move in the other direction has left. */
    private static final String COPY = """
            INSERT INTO ${inbox} AS t (subscription, event_id, event_name, source, ordering_key, raw_partition, raw_offset, turn, place,
                    claim_token, claimed_until, completed_at, created_at, rerun, status, attempts, not_before, last_error, first_failed_at,
                    failed_at, reason, halts)
                SELECT ?, event_id, event_name, source, ordering_key, raw_partition, raw_offset, turn, place,
                       claim_token, claimed_until, completed_at, created_at, rerun,
                       CASE WHEN aside THEN 'PENDING' ELSE status END, CASE WHEN aside THEN 0 ELSE attempts END,
                       CASE WHEN hold IS NULL THEN not_before END, CASE WHEN NOT aside THEN last_error END,
                       CASE WHEN NOT aside THEN first_failed_at END, CASE WHEN NOT aside THEN failed_at END,
                       CASE WHEN NOT aside THEN reason END, halts AND NOT aside
                  FROM ${inbox}, LATERAL (SELECT status = 'DEAD' AND reason IS NOT DISTINCT FROM ?) a (aside)
                 WHERE subscription = ? AND event_id = ANY (?)
                ON CONFLICT (subscription, event_id) DO UPDATE
                SET event_name = excluded.event_name, source = excluded.source, ordering_key = excluded.ordering_key,
                    raw_partition = excluded.raw_partition, raw_offset = excluded.raw_offset, turn = greatest(t.turn, excluded.turn),
                    place = excluded.place, claim_token = excluded.claim_token, claimed_until = excluded.claimed_until,
                    completed_at = excluded.completed_at, rerun = excluded.rerun, status = excluded.status, attempts = excluded.attempts,
                    not_before = excluded.not_before, last_error = excluded.last_error, first_failed_at = excluded.first_failed_at,
                    failed_at = excluded.failed_at, reason = excluded.reason, halts = excluded.halts, announced_at = NULL
                WHERE t.status = 'CANCELLED' AND excluded.status <> 'CANCELLED'""";

    /** The router dispatches each event once more. The executor finds it cancelled, and its reply frees the key. */
    private static final String CANCEL = """
            WITH cancelled AS (
                UPDATE ${inbox} d SET status = 'CANCELLED', completed_at = clock_timestamp(), turn = turn + 1, not_before = NULL,
                    hold = NULL, halts = false, claim_token = NULL, claimed_until = NULL
                 WHERE d.subscription = ? AND d.event_id = ANY (?) AND d.status IN ('PENDING', 'DEAD') RETURNING d AS event)
            SELECT ${schema.emit_event_due}(event, (event).turn) FROM cancelled WHERE (event).place IS NOT NULL""";

    private record Row(UUID id, @Nullable String name, boolean isOpen) {}

    /** Returns the selected events that are pending or dead, the last of each key first. */
    List<UUID> open() {
        return database().call("finding the unfinished events of " + subscription, connection -> {
            Map<String, String> names = new HashMap<>();
            List<Row> rows = Sql.list(
                    connection,
                    sql().fill(OPEN),
                    row -> new Row(
                            row.getObject(1, UUID.class), names.computeIfAbsent(row.getString(2), same -> same), true),
                    subscription,
                    config.ceSource());
            Set<String> unsure =
                    names.keySet().stream().filter(selection::dependsOnVersion).collect(Collectors.toSet());
            Set<String> sure = names.keySet().stream()
                    .filter(name -> !unsure.contains(name) && selection.mayTake(name))
                    .collect(Collectors.toSet());
            Set<UUID> byVersion = selectByVersion(
                    connection,
                    rows.stream()
                            .filter(row -> unsure.contains(row.name()))
                            .map(Row::id)
                            .toList());
            return rows.stream()
                    .filter(row -> sure.contains(row.name()) || byVersion.contains(row.id()))
                    .map(Row::id)
                    .toList();
        });
    }

    /** An event that is gone counts as its first version. */
    private Set<UUID> selectByVersion(Connection connection, List<UUID> ids) throws SQLException {
        Set<UUID> selected = new HashSet<>();
        if (ids.isEmpty()) {
            return selected;
        }
        String select = sql().fill("SELECT " + InboxRow.COLUMNS
                + " FROM ${inbox} r WHERE subscription = ? AND event_id = ANY (?)");
        try (InboxEventLoader loader = new InboxEventLoader(config)) {
            for (List<UUID> batch : batches(ids, BATCH_EVENTS)) {
                List<InboxRow> rows =
                        Sql.list(connection, select, InboxRow::read, subscription, array(connection, batch));
                List<Optional<StoredEvent>> events = loader.load(connection, rows);
                for (int i = 0; i < rows.size(); i++) {
                    OptionalInt version = events.get(i)
                            .map(event -> event.headers().intValue(HeaderName.CE_EVENTVERSION))
                            .orElse(OptionalInt.empty());
                    if (selection.takes(Objects.toString(rows.get(i).name(), ""), version)) {
                        selected.add(rows.get(i).id());
                    }
                }
            }
        }
        return selected;
    }

    /**
     * Gives another subscription the selected rows, their corrections, the pattern's start and an operator's pauses. The
     * finished rows keep a recovery or a reconciliation from repeating their events there. A handler that uses the inbox
     * itself leaves rows without a name, which go along for that reason.
     */
    void copyTo(String successor) {
        Set<UUID> open = new HashSet<>(open());
        database().call("copying the inbox rows of " + subscription, connection -> {
            CorrectionTable corrections = new CorrectionTable(config.source().tables());
            for (List<Row> page = page(connection, ">=", new UUID(0, 0));
                    !page.isEmpty();
                    page = page(connection, ">", page.getLast().id())) {
                List<UUID> ids = page.stream()
                        .filter(row -> row.isOpen()
                                ? open.contains(row.id())
                                : Optional.ofNullable(row.name())
                                        .map(selection::mayTake)
                                        .orElse(true))
                        .map(Row::id)
                        .toList();
                Sql.run(
                        connection,
                        sql().fill(COPY),
                        successor,
                        Reason.HANDLER_MISSING.text(),
                        subscription,
                        array(connection, ids));
                corrections.copy(connection, subscription, successor, ids);
                Commits.commit(connection);
            }
            new SubscriptionStartTable(connection, config.source().tables())
                    .copy(subscription, successor, Optional.of(selection.pattern()));
            for (String name : paused(connection, PauseKind.PAUSED)) {
                Sql.run(
                        connection,
                        "SELECT %s(?, name, \"by\", note) FROM %s WHERE subscription = ? AND name = ?"
                                .formatted(config.source().tables().qualified("pause_events"), pauses()),
                        successor,
                        subscription,
                        name);
            }
            Commits.commit(connection);
            return true;
        });
    }

    private List<Row> page(Connection connection, String comparison, UUID from) throws SQLException {
        connection.setAutoCommit(false);
        IndexPlans.force(connection);
        return Sql.list(
                connection,
                sql().with("comparison", comparison)
                        .with("batch_rows", BATCH_ROWS)
                        .fill(PAGE),
                row -> new Row(row.getObject(1, UUID.class), row.getString(2), row.getBoolean(3)),
                subscription,
                from);
    }

    /** Discards the selected dead letters and cancels the selected rows, which frees their keys. */
    void giveUp(Replay.OperatorRequest request) {
        DeadLetterAdmin letters = new DeadLetterAdmin(config);
        // A discard also frees a key that its letter stops.
        discard(letters, request);
        List<UUID> open = open();
        database().call("cancelling the events of " + subscription, connection -> {
            for (List<UUID> batch : batches(open, BATCH_ROWS)) {
                Sql.run(connection, sql().fill(CANCEL), subscription, array(connection, batch));
            }
            for (String name : paused(connection, PauseKind.MISSING)) {
                Sql.run(
                        connection,
                        "DELETE FROM " + pauses() + " WHERE subscription = ? AND name = ?",
                        subscription,
                        name);
            }
            return true;
        });
        // An executor may have set further events aside meanwhile.
        discard(letters, request);
    }

    private void discard(DeadLetterAdmin letters, Replay.OperatorRequest request) {
        if (letters.isUnstartedSubscription(subscription)) {
            return;
        }
        DeadLetterFilter ofSource = DeadLetterFilter.ALL.withSources(Set.of(config.ceSource()));
        Set<String> names = letters.groups(subscription, ofSource).stream()
                .map(group -> group.latest().name())
                .filter(selection::mayTake)
                .collect(Collectors.toSet());
        for (String name : names) {
            int limit = selection.dependsOnVersion(name) ? Integer.MAX_VALUE : BATCH_LETTERS;
            DeadLetterFilter ofName = new DeadLetterFilter(
                            Set.of(), Optional.empty(), Optional.of(name), Optional.empty(), limit)
                    .withSources(ofSource.sources());
            List<DeadLetter> selected;
            do {
                selected = letters.listWithoutPayloads(subscription, ofName).stream()
                        .filter(letter -> selection.takes(letter.headers()))
                        .toList();
                if (!selected.isEmpty()) {
                    requireComplete(letters.discard(subscription, DeadLetterFilter.of(selected), request));
                }
            } while (selected.size() == limit);
        }
    }

    private void requireComplete(Replay.ActionReport report) {
        if (report.completion() != Replay.Completion.COMPLETE) {
            throw new OperationFailedException("not all dead letters of %s were deleted (%s %s): run it again"
                    .formatted(subscription, report.completion(), report.because()));
        }
    }

    private List<String> paused(Connection connection, PauseKind kind) throws SQLException {
        return Sql.list(
                        connection,
                        "SELECT name FROM " + pauses() + " WHERE subscription = ? AND kind = ?",
                        row -> row.getString(1),
                        subscription,
                        kind.text())
                .stream()
                .filter(selection::mayTake)
                .toList();
    }

    private static List<List<UUID>> batches(List<UUID> ids, int size) {
        return ids.stream().gather(Gatherers.windowFixed(size)).toList();
    }

    private static Object array(Connection connection, List<UUID> ids) throws SQLException {
        return Sql.array(connection, "uuid", ids, id -> id);
    }

    private String pauses() {
        return config.source().tables().qualified("pause");
    }

    private NamedSql sql() {
        return NamedSql.of(config.source().tables());
    }

    private OperatorDatabase database() {
        return new OperatorDatabase(config.source());
    }
}
