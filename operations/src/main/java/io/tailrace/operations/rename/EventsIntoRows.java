package io.tailrace.operations.rename;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.offsets.SubscriptionRecords;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.subscription.WithheldEvents;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.progress.UnreadEvents;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.RawEventScan;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Gives a stopped subscription a pending inbox row for events that it has yet to handle. Only rows keep the events of a key
 * in order if they come from different places, so the subscription's own unread events become rows too. The caller sends
 * the rows afterwards. Each method can be interrupted and repeated. Thread-safe.
 *
 * @param config restricted to one source
 */
record EventsIntoRows(TailraceConfig config, Admin admin, String subscription) {

    /**
     * Leaves out the events for which the reader has a row. Of another subscription's events, it revives those that a move
     * in the other direction has cancelled here. The claim cancels an erased event again.
     */
    private static final String INSERT = """
            INSERT INTO ${inbox} AS t (subscription, source, event_id, event_name, ordering_key, raw_partition, raw_offset, place)
                SELECT DISTINCT ON (e.id) ?, ?, e.* FROM unnest(?::uuid[], ?::text[], ?::text[], ?::integer[], ?::bigint[], ?::bigint[])
                    AS e (id, name, key, raw_partition, raw_offset, place)
                 WHERE (SELECT true FROM ${inbox} d WHERE d.subscription = ? AND d.event_id = e.id) IS NULL ORDER BY e.id, e.place
                ON CONFLICT (subscription, event_id) DO UPDATE
                SET status = 'PENDING', completed_at = NULL, attempts = 0, source = excluded.source, event_name = excluded.event_name,
                    ordering_key = excluded.ordering_key, raw_partition = excluded.raw_partition, raw_offset = excluded.raw_offset,
                    place = excluded.place
                WHERE t.status = 'CANCELLED'""";

    /** Whether the subscription has unread events that the stream lacks. */
    boolean isCatchingUp(String name) {
        String group = new SubscriptionRecords(config, name).group();
        return new Enrollments(config)
                .read(name)
                .flatMap(Enrollment::catchUp)
                .filter(catchUp -> catchUp.origin() != CatchUp.Origin.NONE)
                .filter(catchUp -> catchUp.ranges().isEmpty()
                        || !catchUp.unfinished(
                                        admin,
                                        new OffsetCheckpoint(config, group)
                                                .progress(admin)
                                                .finishedUpTo())
                                .isEmpty())
                .isPresent();
    }

    /** Returns the stream's present ends. Scans with the same ends leave no older event of a key behind a newer one. */
    Map<TopicPartition, Long> streamEnds() {
        return AdminCalls.listOffsets(
                admin,
                AdminCalls.listPartitions(admin, List.of(config.topicNames().subscriptionStream())),
                OffsetSpec.latest());
    }

    void addOwnUnread(Map<TopicPartition, Long> ends) {
        addUnread(subscription, _ -> true, ends);
    }

    /** Adds the selected events that the stream has for a reader, beyond that reader's offsets. */
    void addUnread(String reader, Predicate<Headers> isSelected, Map<TopicPartition, Long> ends) {
        UnreadEvents unread = UnreadEvents.of(
                admin, config, reader, new Enrollments(config).read(reader).orElseThrow());
        Map<TopicPartition, Long> from =
                unread.progress().only(ends::containsKey).finishedUpTo();
        PartitionHistory partitions = PartitionHistory.read(config);
        database().call("turning the unread events of " + reader + " into rows", connection -> {
            try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
                scanner.scanBatches(
                                from,
                                ends,
                                ScanLimit.idle(TopicScanner.READ_TIMEOUT),
                                records -> insert(
                                        connection,
                                        reader,
                                        records.stream()
                                                .filter(unread::takes)
                                                .map(record -> KafkaHeaders.fromKafka(record.headers()))
                                                .filter(headers ->
                                                        isSelected.test(headers) && !isSkipped(reader, headers))
                                                .flatMap(headers -> rowOf(headers, partitions).stream())
                                                .toList()))
                        .throwIfTimedOut();
            }
            return true;
        });
    }

    /** Adds the events of the patterns that were committed since a time, and that the router has let pass. */
    void addPast(List<String> patterns, Instant since) {
        WithheldEvents withheld = WithheldEvents.read(config).orElse(null);
        if (withheld == null) {
            return;
        }
        database().call("fetching the events for which " + subscription + " has waited", connection -> {
            try (RawEventScan scan = new RawEventScan(config, new SubscriptionConfig(subscription, patterns))) {
                scan.leaveOut(withheld.refused());
                return scan.read(
                        new TimeWindow(since, Instant.MAX),
                        events -> insert(
                                connection,
                                subscription,
                                events.stream()
                                        .filter(event ->
                                                !withheld.contains(event.row().rawPartition(), event.placedHeaders()))
                                        .filter(event -> !isSkipped(
                                                subscription, event.content().headers()))
                                        .map(RawEventScan.Event::row)
                                        .toList()));
            }
        });
    }

    private boolean isSkipped(String reader, Headers event) {
        return config.subscriptions().stream()
                .anyMatch(each -> each.name().equals(reader) && each.skipsAsHistory(event));
    }

    private Optional<InboxRow> rowOf(Headers event, PartitionHistory partitions) {
        String key = event.textOrNull(HeaderName.CE_PARTITIONKEY);
        return event.text(HeaderName.CE_ID)
                .flatMap(OperatorDatabase::parseUuid)
                .flatMap(id -> event.place(HeaderName.SEQ)
                        .map(place -> new InboxRow(
                                id,
                                event.textOrNull(HeaderName.CE_TYPE),
                                key,
                                partitions.rawPartition(
                                        config.ceSource(),
                                        Bytes.utf8(key == null ? id.toString() : key)
                                                .array(),
                                        place),
                                place.offset(),
                                place,
                                0,
                                false)));
    }

    private void insert(Connection connection, String reader, List<InboxRow> rows) throws SQLException {
        if (!rows.isEmpty()) {
            Sql.run(
                    connection,
                    NamedSql.of(config.source().tables()).fill(INSERT),
                    subscription,
                    config.ceSource(),
                    Sql.array(connection, "uuid", rows, InboxRow::id),
                    Sql.array(connection, "text", rows, InboxRow::name),
                    Sql.array(connection, "text", rows, InboxRow::orderingKey),
                    Sql.array(connection, "integer", rows, InboxRow::rawPartition),
                    Sql.array(connection, "bigint", rows, InboxRow::rawOffset),
                    Sql.array(connection, "bigint", rows, row -> row.place().packed()),
                    reader);
        }
    }

    private OperatorDatabase database() {
        return new OperatorDatabase(config.source());
    }
}
