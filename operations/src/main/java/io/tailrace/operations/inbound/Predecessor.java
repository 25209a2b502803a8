package io.tailrace.operations.inbound;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.inbound.StoredPositions.Position;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.HeadersColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What was received from a former topic of the same name. A mirror gives its copies other positions but keeps their
 * timestamps, so only times can tell which records of the new topic may be copies.
 *
 * @param receivedUntil the received records have earlier timestamps
 * @param unprotectedUntil a copy of an earlier record could take effect again
 * @param lastRead by the database's clock
 */
record Predecessor(Instant receivedUntil, Instant unprotectedUntil, Instant lastRead) {

    /** How far a sender's clock may be ahead of the database's. */
    private static final Duration CLOCK_MARGIN = Duration.ofHours(1);

    /** How long a printed time stays valid, although the inbox goes on forgetting. */
    private static final Duration TIME_TO_ACT = Duration.ofHours(1);

    private static final String STORED = "FROM %s WHERE topic = ? AND outcome IN ('stored', 'shared')";

    private static final String HAD_IDS =
            "SELECT coalesce(bool_and(sender_id IS NOT NULL AND outcome = 'stored'), false) " + STORED;

    private static final String LAST_ROWS =
            "SELECT id::text, headers::text FROM %s WHERE id = ANY (ARRAY(SELECT event_id " + STORED
                    + " ORDER BY received_at DESC LIMIT 1000))";

    /** The table {@code inbound_record} is not granted, or is too large to be read in time. */
    private static final List<String> UNREADABLE = List.of("42501", "57014");

    /**
     * Returns empty if nothing was received at these positions.
     *
     * @param connection in autocommit mode
     * @param usesIds false if the present setting ignores the records' ids
     * @param remembered the inbox has a row for each event that was handled since then
     */
    static Optional<Predecessor> read(
            Connection connection,
            TailraceConfig config,
            String topic,
            List<Position> positions,
            boolean usesIds,
            Instant remembered)
            throws SQLException {
        List<Position> read =
                positions.stream().filter(each -> !each.received().isEmpty()).toList();
        if (read.isEmpty()) {
            return Optional.empty();
        }
        Instant lastRead =
                Collections.max(read.stream().map(Position::updatedAt).toList());
        Instant newest = lastRead;
        boolean hadIds = false;
        try {
            var tables = config.source().tables();
            String records = tables.qualified("inbound_record");
            // The receiver may have been behind, and its sender may already have written to the new topic.
            newest = Sql.list(
                            connection,
                            LAST_ROWS.formatted(tables.qualified(tables.outbox()), records),
                            row -> timestampOf(row.getString(1), row.getString(2))
                                    .orElse(lastRead),
                            topic)
                    .stream()
                    .max(Comparator.naturalOrder())
                    .map(time -> Collections.min(List.of(time, lastRead.plus(CLOCK_MARGIN))))
                    .orElse(lastRead);
            hadIds = usesIds && Sql.isTrue(connection, HAD_IDS.formatted(records), topic);
        } catch (SQLException e) {
            if (!UNREADABLE.contains(String.valueOf(e.getSQLState()))) {
                throw e;
            }
        }
        Instant until = newest.plusMillis(1);
        Instant unprotected = hadIds
                ? Collections.max(read.stream()
                        .map(each -> protectedSince(each, remembered))
                        .toList())
                : until;
        return Optional.of(new Predecessor(
                until.truncatedTo(ChronoUnit.MILLIS),
                Collections.min(List.of(until, unprotected)).truncatedTo(ChronoUnit.MILLIS),
                lastRead.truncatedTo(ChronoUnit.MILLIS)));
    }

    /** Returns the time that skips the copies. It ends at the last read, because any later record may be a new one. */
    Instant skipTo() {
        return Collections.min(List.of(unprotectedUntil.plus(TIME_TO_ACT), receivedUntil, lastRead.plusMillis(1)));
    }

    /** An id protects a record only if the record was received, and the inbox still remembers it. */
    private static Instant protectedSince(Position position, Instant remembered) {
        return position.createdAt()
                .filter(remembered::isBefore)
                .map(begun -> position.received().count(0, 1) == 0 ? begun : Instant.EPOCH)
                .orElse(remembered);
    }

    /** Returns empty for a CloudEvent, whose mark has the sender's time of the event instead of the record's timestamp. */
    private static Optional<Instant> timestampOf(String rowId, @Nullable String headers) {
        Bytes mark = HeadersColumn.parse(headers).valid().get(Received.HEADER);
        return Received.read(rowId, mark == null ? null : mark.utf8())
                .filter(each -> each.source().equals(each.topic()))
                .flatMap(Received::time);
    }
}
