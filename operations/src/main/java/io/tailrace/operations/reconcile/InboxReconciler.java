package io.tailrace.operations.reconcile;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.deadletter.DiscardLog;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.subscription.WithheldEvents;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OpenPatterns;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.subscription.InboxEventLoader;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.LastCopies;
import io.tailrace.operations.subscription.RawEventScan;
import io.tailrace.operations.subscription.RawEventScan.Event;
import io.tailrace.operations.subscription.RedeliveryWriter;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.outbox.ScrubFlag;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * Sends a subscription's unfinished events to its redelivery topic: first those with a pending or dead inbox row, then
 * those of the outbox and the received ones that have no inbox row. Each row is written before its event is sent, so
 * that a repeated call or upkeep finds it after a crash. Single use.
 *
 * <p>Resetting the consumer offsets instead would also deliver the events that the database has lost.
 */
final class InboxReconciler {

    /** Bounds the payloads in memory, and the advisory locks of a statement. */
    private static final int BATCH_ROWS = 100;

    /** No index has the dead rows that do not stop their key, so this reads every row of the subscriptions. */
    private static final String FIND = """
            SELECT event_id, status, subscription FROM %s
            WHERE subscription = ANY (?::text[]) AND source = ? AND status IN ('PENDING', 'DEAD')
                AND place IS NOT NULL AND raw_offset IS NOT NULL
            ORDER BY place""";

    private static final String SELECT =
            "SELECT %s FROM %s r WHERE subscription = ? AND event_id = ANY (?) AND status IN ('PENDING', 'DEAD')";

    /** Skips locked rows, which are running. A leased row keeps its revision, or its webhook's success would be discarded. */
    private static final String RAISE_REVISIONS = """
            UPDATE ${inbox} r SET turn = CASE WHEN r.status = 'PENDING' AND r.claimed_until > clock_timestamp() THEN r.turn
                ELSE greatest(r.turn + 1, ${new_revision}) END
            WHERE (r.subscription, r.event_id) IN (SELECT subscription, event_id FROM ${inbox}
                WHERE subscription = ? AND event_id = ANY (?) AND status IN ('PENDING', 'DEAD') FOR UPDATE SKIP LOCKED)
            RETURNING ${columns}""";

    /**
     * A rerun's row had been completed before. As after a cancellation, the router is told, in case later events of the key
     * wait there. Skips a row that is running or has changed.
     */
    private static final String END_SCRUBBED = """
            WITH ended AS (
                UPDATE ${inbox} d SET status = CASE WHEN rerun IS NULL THEN 'CANCELLED' ELSE 'COMPLETED' END,
                    last_error = CASE WHEN rerun IS NULL THEN 'the event was scrubbed, and Kafka no longer has it' END,
                    completed_at = clock_timestamp(), turn = turn + 1, not_before = NULL, hold = NULL, halts = false,
                    claim_token = NULL, claimed_until = NULL
                WHERE (d.subscription, d.event_id) IN (SELECT subscription, event_id FROM ${inbox}
                    WHERE subscription = ? AND event_id = ? AND turn = ? AND status IN ('PENDING', 'DEAD')
                        AND (claimed_until > clock_timestamp()) IS NOT TRUE FOR UPDATE SKIP LOCKED)
                RETURNING d AS event)
            SELECT true, ${schema.emit_event_due}(event, (event).turn) FROM ended""";

    /** The ids without an inbox row, and whether the outbox has them. */
    private static final String FIND_UNHANDLED = """
            SELECT e.id, EXISTS (SELECT FROM %s o WHERE o.id = e.id) FROM unnest(?::uuid[]) AS e (id)
            WHERE NOT EXISTS (SELECT FROM %s d WHERE d.subscription = ? AND d.event_id = e.id)""";

    /** Skips an event that an executor is running, which holds its advisory lock. */
    private static final String INSERT = """
            INSERT INTO %s (subscription, source, turn, event_id, event_name, ordering_key, raw_partition, raw_offset, place)
            SELECT ?, ?, %s, e.* FROM unnest(?::uuid[], ?::text[], ?::text[], ?::integer[], ?::bigint[], ?::bigint[])
                AS e (id, name, key, raw_partition, raw_offset, place)
            WHERE pg_try_advisory_xact_lock(%s(?::text, e.id))
            ON CONFLICT (subscription, event_id) DO NOTHING RETURNING event_id, turn""";

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;
    private final List<UUID> unfinished;
    private final boolean dryRun;
    private final TableNames tables;
    private final String inbox;

    private long pending;
    private long dead;
    private long unhandled;
    private long notInOutbox;
    private long unreadable;
    private long scrubbed;

    private InboxReconciler(
            TailraceConfig config, SubscriptionConfig subscription, List<UUID> unfinished, boolean dryRun) {
        this.config = config;
        this.subscription = subscription;
        this.unfinished = unfinished;
        this.dryRun = dryRun;
        this.tables = config.source().tables();
        this.inbox = tables.qualified(TableNames.DELIVERY);
    }

    static InboxReconciler of(TailraceConfig config, SubscriptionConfig subscription, boolean dryRun) {
        return of(config, List.of(subscription), dryRun).getFirst();
    }

    /**
     * Finds the unfinished rows of all subscriptions in one scan of the inbox. A row that is opened later was not lost, and
     * one that finishes meanwhile is left out when its batch is read again.
     */
    static List<InboxReconciler> of(TailraceConfig config, List<SubscriptionConfig> subscriptions, boolean dryRun) {
        if (subscriptions.isEmpty()) {
            return List.of();
        }
        Map<String, UnfinishedRows> rows = UnfinishedRows.read(
                new OperatorDatabase(config.source()),
                FIND.formatted(config.source().tables().qualified(TableNames.DELIVERY)),
                subscriptions.stream().map(SubscriptionConfig::name).toArray(String[]::new),
                config.ceSource());
        return subscriptions.stream()
                .map(each -> new InboxReconciler(
                        config,
                        each,
                        rows.getOrDefault(each.name(), UnfinishedRows.NONE).ids(),
                        dryRun))
                .toList();
    }

    /**
     * @param window the commit times in which to look for events without an inbox row
     */
    Reconciliation.Counts run(Optional<TimeWindow> window) {
        return run(window, Optional.of(subscription));
    }

    Reconciliation.Counts runForOpenPatterns(Optional<TimeWindow> window) {
        return run(window, window.flatMap(_ -> OpenPatterns.of(config, subscription)));
    }

    /** @param taker has the patterns to look for in the window */
    private Reconciliation.Counts run(Optional<TimeWindow> window, Optional<SubscriptionConfig> taker) {
        OperatorDatabase database = new OperatorDatabase(config.source());
        return database.call("sending events again", connection -> {
            try (RedeliveryWriter writer = new RedeliveryWriter(config, subscription.name())) {
                sendUnfinished(connection, writer);
                if (window.isPresent() && taker.isPresent()) {
                    sendUnhandled(connection, window.get(), taker.get(), writer);
                }
            }
            return new Reconciliation.Counts(
                    subscription.name(), pending, dead, unhandled, notInOutbox, unreadable, scrubbed);
        });
    }

    /** Returns the pending and dead rows whose events could not be sent again. */
    List<UUID> withoutPayload() {
        OperatorDatabase database = new OperatorDatabase(config.source());
        return database.call("loading the unfinished events", connection -> {
            List<UUID> lost = new ArrayList<>();
            try (InboxEventLoader loader = new InboxEventLoader(config)) {
                for (List<UUID> batch : unfinished.stream()
                        .gather(Gatherers.windowFixed(BATCH_ROWS))
                        .toList()) {
                    List<InboxRow> rows = query(connection, SELECT.formatted(InboxRow.COLUMNS, inbox), batch);
                    List<Optional<StoredEvent>> events = loader.load(connection, rows);
                    IntStream.range(0, rows.size())
                            .filter(i -> events.get(i).isEmpty())
                            .forEach(i -> lost.add(rows.get(i).id()));
                }
            }
            return lost;
        });
    }

    /** A row that is not sent keeps its revision too, because a raised one would outdate its dead letter. */
    private void sendUnfinished(Connection connection, RedeliveryWriter writer) throws SQLException {
        LastCopies copies = new LastCopies(config, subscription.name());
        try (InboxEventLoader loader = new InboxEventLoader(config)) {
            for (List<UUID> batch : unfinished.stream()
                    .gather(Gatherers.windowFixed(BATCH_ROWS))
                    .toList()) {
                List<InboxRow> rows = query(connection, SELECT.formatted(InboxRow.COLUMNS, inbox), batch);
                List<Optional<StoredEvent>> events = loader.load(connection, rows);
                List<UUID> marked = Sql.list(
                        connection,
                        ScrubFlag.selectFlagged(tables),
                        found -> found.getObject(1, UUID.class),
                        Sql.array(connection, "uuid", rows, InboxRow::id));
                Map<UUID, Optional<StoredEvent>> sendable = new HashMap<>();
                for (int i = 0; i < rows.size(); i++) {
                    InboxRow row = rows.get(i);
                    if (events.get(i).isEmpty() && marked.contains(row.id()) && copies.hasNoTrace(row)) {
                        scrubbed += dryRun || end(connection, row) ? 1 : 0;
                    } else if (events.get(i).isPresent() || copies.maySendWithoutEvent(row)) {
                        sendable.put(row.id(), events.get(i));
                        pending += row.isDead() ? 0 : 1;
                        dead += row.isDead() ? 1 : 0;
                    } else {
                        unreadable++;
                    }
                }
                if (!dryRun) {
                    raiseAndSend(connection, sendable, writer);
                }
            }
        }
    }

    /** Nothing can deliver the event any more, and its row would block its key. */
    private boolean end(Connection connection, InboxRow row) throws SQLException {
        return Sql.isTrue(
                connection, NamedSql.of(tables).fill(END_SCRUBBED), subscription.name(), row.id(), row.revision());
    }

    private void raiseAndSend(Connection connection, Map<UUID, Optional<StoredEvent>> events, RedeliveryWriter writer)
            throws SQLException {
        String raise = NamedSql.of(tables)
                .with("new_revision", UnfinishedRows.NEW_REVISION)
                .with("columns", InboxRow.COLUMNS)
                .fill(RAISE_REVISIONS);
        for (InboxRow row : query(connection, raise, List.copyOf(events.keySet()))) {
            Optional<StoredEvent> event = events.getOrDefault(row.id(), Optional.empty());
            // A replay may have revived the row meanwhile.
            if (event.isPresent() || row.isDead()) {
                writer.add(row, event);
            }
        }
        writer.flush();
    }

    /** Returns the rows in the order of their places. */
    private List<InboxRow> query(Connection connection, String sql, List<UUID> ids) throws SQLException {
        return Sql.list(
                        connection,
                        sql,
                        InboxRow::read,
                        subscription.name(),
                        Sql.array(connection, "uuid", ids, id -> id))
                .stream()
                .sorted(Comparator.comparing(InboxRow::place))
                .toList();
    }

    private void sendUnhandled(
            Connection connection, TimeWindow window, SubscriptionConfig taker, RedeliveryWriter writer)
            throws SQLException {
        // The database may have lost the inbox row that a discard had cancelled.
        DiscardLog discarded = DiscardLog.read(config, subscription.name());
        try (RawEventScan scan = new RawEventScan(config, taker)) {
            WithheldEvents withheld = WithheldEvents.read(config)
                    .orElseThrow(() -> new OperationFailedException(
                            "Cannot tell which events the router has published, because Kafka lacks"
                                    + " its offsets or its changelog. Start the router, then repeat the command"));
            scan.leaveOut(withheld.refused());
            Predicate<Event> mayBeRefused = refusalsWithoutLetter();
            long omitted = scan.read(window, events -> {
                List<Event> delivered = events.stream()
                        .filter(event ->
                                !subscription.skipsAsHistory(event.content().headers()))
                        .filter(event -> !withheld.contains(event.row().rawPartition(), event.placedHeaders()))
                        .filter(event -> !discarded.contains(event.row().id().toString(), event.placedHeaders()))
                        .toList();
                for (List<Event> batch : delivered.stream()
                        .gather(Gatherers.windowFixed(BATCH_ROWS))
                        .toList()) {
                    open(connection, selectUnhandled(connection, batch, mayBeRefused), writer);
                }
            });
            unreadable += omitted;
        }
    }

    /**
     * The router's decisions count, because a published event may be older than its contract. Only if they were lost
     * with a topic do today's contracts stand in for them.
     */
    private Predicate<Event> refusalsWithoutLetter() {
        if (!new TopicLosses(config).wasEverLost(Topics.EVENTS)) {
            return _ -> false;
        }
        Contracts contracts = config.contracts().contracts();
        return event -> event.content().violates(contracts);
    }

    private List<Event> selectUnhandled(Connection connection, List<Event> events, Predicate<Event> mayBeRefused)
            throws SQLException {
        Map<UUID, Boolean> isInOutbox = Sql.map(
                connection,
                FIND_UNHANDLED.formatted(tables.qualified(tables.outbox()), inbox),
                UUID.class,
                row -> row.getBoolean(2),
                Sql.array(connection, "uuid", events, event -> event.row().id()),
                subscription.name());
        // A received event exists even if its row was lost. It will arrive again, but after newer events of its key.
        List<Event> selected = events.stream()
                .filter(event -> isInOutbox.containsKey(event.row().id()))
                .filter(event -> isInOutbox.getOrDefault(event.row().id(), false)
                        || Received.of(event.content().headers()).isPresent())
                .toList();
        notInOutbox += isInOutbox.size() - selected.size();
        List<Event> fitting = selected.stream().filter(mayBeRefused.negate()).toList();
        unhandled += fitting.size();
        unreadable += selected.size() - fitting.size();
        return fitting;
    }

    /** Creates pending inbox rows, which keep newer events of their keys waiting, and sends their events. */
    private void open(Connection connection, List<Event> events, RedeliveryWriter writer) throws SQLException {
        if (dryRun || events.isEmpty()) {
            return;
        }

        List<InboxRow> rows = events.stream().map(Event::row).toList();
        Map<UUID, Integer> revisions = Sql.map(
                connection,
                INSERT.formatted(inbox, UnfinishedRows.NEW_REVISION, tables.qualified("lock_key")),
                UUID.class,
                row -> row.getInt(2),
                subscription.name(),
                config.ceSource(),
                Sql.array(connection, "uuid", rows, InboxRow::id),
                Sql.array(connection, "text", rows, InboxRow::name),
                Sql.array(connection, "text", rows, InboxRow::orderingKey),
                Sql.array(connection, "integer", rows, InboxRow::rawPartition),
                Sql.array(connection, "bigint", rows, InboxRow::rawOffset),
                Sql.array(connection, "bigint", rows, row -> row.place().packed()),
                subscription.name());
        for (Event event : events) {
            Integer revision = revisions.get(event.row().id());
            if (revision != null) {
                writer.add(event.row().withRevision(revision), Optional.of(event.content()));
            }
        }
        writer.flush();
    }
}
