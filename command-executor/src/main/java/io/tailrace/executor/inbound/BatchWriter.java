package io.tailrace.executor.inbound;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.executor.inbound.InboundTable.Position;
import io.tailrace.executor.inbound.RereadRecords.Candidate;
import io.tailrace.postgres.Commits;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Commits the rows of one poll together with their positions. Not thread-safe.
 *
 * <table>
 * <caption>Crashes and races</caption>
 * <tr><td>a crash before the commit</td><td>nothing is stored, and the records are read again</td></tr>
 * <tr><td>the commit's answer is lost</td><td>the table tells where to go on</td></tr>
 * <tr><td>an operator or another receiver has moved a position</td><td>the turn is stale, and nothing is stored</td></tr>
 * </table>
 */
final class BatchWriter {

    private final Connection connection;
    private final InboundTable table;
    private final InboundRecords records;
    private final RereadRecords reread;
    private final TailraceConfig config;
    private final Map<String, String> inboundOfTopic = new HashMap<>();
    private final Notices idDoubts = new Notices();
    private final Notices untakenNames = new Notices();

    /** @param connection in autocommit mode, in which it is left */
    BatchWriter(Connection connection, InboundTable table, TailraceConfig config) {
        this.connection = connection;
        this.table = table;
        this.records = new InboundRecords(connection, config.source().tables());
        this.reread = new RereadRecords(connection, config.source().tables(), config.ceSource());
        this.config = config;
        InboundConfig.of(config)
                .forEach(inbound -> inbound.topics().forEach(topic -> inboundOfTopic.put(topic, inbound.name())));
    }

    /** Returns the positions of the {@linkplain Answers answers} among the records of one topic. */
    Set<UUID> answersAmong(List<ConsumerRecord<byte[], byte[]>> polled, InboundDecoder decoder, String topicId)
            throws SQLException {
        return Answers.among(
                polled.stream()
                        .flatMap(record -> decoder.candidate(record, topicId).stream())
                        .toList(),
                records);
    }

    /** Returns the inserted rows, which lack the repeats; empty if a position was stale. */
    Optional<Identities.Result> write(Collection<Position> advanced, List<Arrival> arrivals) throws SQLException {
        try {
            return transact(advanced, arrivals, false);
        } catch (SQLException e) {
            if (!isCausedByRow(e)) {
                throw e;
            }
            return transact(advanced, arrivals, true);
        }
    }

    private Optional<Identities.Result> transact(
            Collection<Position> advanced, List<Arrival> arrivals, boolean hasCulprit) throws SQLException {
        connection.setAutoCommit(false);
        try {
            if (!table.advance(advanced)) {
                return Optional.empty();
            }
            Identities.Result stored = hasCulprit ? storeAccepted(arrivals) : store(arrivals);
            Commits.commit(connection);
            warnOfDoubts(stored);
            return Optional.of(stored);
        } finally {
            if (!connection.isClosed()) {
                connection.rollback();
                connection.setAutoCommit(true);
            }
        }
    }

    /** Stores the records in the connection's transaction, and changes no position. */
    Identities.Result store(List<Arrival> arrivals) throws SQLException {
        Identities.Result decided = decide(arrivals);
        insert(decided.rows());
        return decided;
    }

    private Identities.Result decide(List<Arrival> arrivals) throws SQLException {
        Identities.Result decided = new Identities(records, config, inboundOfTopic, arrivals).decide();
        reread.skipInYoungerSubscriptions(mayBeStoredAgain(decided.rows(), arrivals));
        return decided;
    }

    /** Selects the rows that are known to be stored again, and those so old that this may be forgotten. Usually there is none. */
    private List<Candidate> mayBeStoredAgain(List<ReceivedRow> rows, List<Arrival> arrivals) throws SQLException {
        long remembered = config.retention()
                .oldestDeduplicated(Clock.systemUTC().instant())
                .toEpochMilli();
        Map<String, Long> times = new HashMap<>();
        arrivals.forEach(arrival ->
                times.put(arrival.row().mark().position(), arrival.former().timestampMillis()));
        Map<UUID, Candidate> found = new HashMap<>();
        for (ReceivedRow row : rows) {
            long time = Objects.requireNonNull(times.get(row.mark().position()));
            if (time < remembered || row.custom().containsKey(ReceivedRow.REREAD)) {
                found.put(row.id(), new Candidate(row, time));
            }
        }
        // Taking over a consumer group turns history into events that every subscription has to handle.
        records.outboxRows(found.keySet()).stream()
                .filter(stored -> stored.mark().filter(Received::isHistory).isPresent())
                .forEach(stored -> found.remove(stored.id()));
        return List.copyOf(found.values());
    }

    private Identities.Result storeAccepted(List<Arrival> arrivals) throws SQLException {
        Identities.Result decided = decide(arrivals);
        List<ReceivedRow> inserted = new ArrayList<>();
        List<Arrival> standIns = new ArrayList<>();
        table.checkConstraintsAtOnce();
        bisect(decided.rows(), inserted, standIns);
        // If the outbox refuses even a stand-in, the fault is the table's, and the receiver waits.
        inserted.addAll(store(standIns).rows());
        return new Identities.Result(inserted, decided.outcomes());
    }

    private void insert(List<ReceivedRow> rows) throws SQLException {
        if (!rows.isEmpty()) {
            table.deleteFormer(rows.stream()
                    .filter(row -> row.custom().containsKey(ReceivedRow.REREAD))
                    .toList());
            table.insert(rows);
        }
    }

    /** Inserts in order what the outbox accepts, with few subtransactions. */
    private void bisect(List<ReceivedRow> rows, List<ReceivedRow> inserted, List<Arrival> standIns)
            throws SQLException {
        Savepoint before = connection.setSavepoint();
        try {
            insert(rows);
            inserted.addAll(rows);
        } catch (SQLException e) {
            if (!isCausedByRow(e)) {
                throw e;
            }
            connection.rollback(before);
            if (rows.size() == 1) {
                standIns.add(standInFor(rows.getFirst().mark(), e));
            } else {
                bisect(rows.subList(0, rows.size() / 2), inserted, standIns);
                bisect(rows.subList(rows.size() / 2, rows.size()), inserted, standIns);
            }
        }
        connection.releaseSavepoint(before);
    }

    /** The error's message is left out, because it may quote the row. */
    private static Arrival standInFor(Received mark, SQLException error) {
        ReceivedRow standIn = ReceivedRow.unreadable(
                RowIds.ofUnreadable(mark.rowId()),
                mark.inbound(),
                mark.topic(),
                mark.partition(),
                mark.offset(),
                "the outbox refuses its row with SQLSTATE " + error.getSQLState() + "; see PostgreSQL's log");
        return Arrival.withoutEvent(standIn, Arrival.Kind.UNREADABLE, standIn.id());
    }

    /** The classes of invalid data, of a violated constraint, and of an exceeded limit. */
    static boolean isCausedByRow(SQLException error) {
        return Objects.requireNonNullElse(error.getSQLState(), "").matches("(22|23|54)...");
    }

    private void warnOfDoubts(Identities.Result stored) {
        warnOf(
                stored,
                InboundOutcome.SHARED,
                "Different records have the same id, and each is handled. Set inbound.{}.event-id to position, which"
                        + " drops no record, not even one that the sender writes twice: topic={}");
        warnOf(
                stored,
                InboundOutcome.MERGED,
                "A record was dropped, because a different record had the same event-id. Unless it was only a changed"
                        + " copy, set inbound.{}.event-id to position and seek back, as tailrace status says. That also"
                        + " runs the duplicates that the sender has written: topic={}");
        Set<String> names = new HashSet<>();
        for (ReceivedRow row : stored.rows()) {
            if (!row.isUnreadable() && names.add(row.name()) && !isSubscribed(row)) {
                untakenNames.warnOnce(
                        "No subscription of this executor takes the received event {}. If that name is wrong, correct"
                                + " inbound.{}.event-name and seek back",
                        row.name(),
                        row.mark().inbound());
            }
        }
    }

    private void warnOf(Identities.Result stored, InboundOutcome outcome, String message) {
        stored.outcomes().stream()
                .filter(decision -> decision.outcome() == outcome)
                .map(InboundRecords.Decision::topic)
                .distinct()
                .forEach(topic -> idDoubts.warnOnce(message, inboundOfTopic.getOrDefault(topic, "*"), topic));
    }

    private boolean isSubscribed(ReceivedRow row) {
        RowName name = RowName.event(row.name()).name().orElseThrow();
        int version =
                Objects.requireNonNullElse(row.version(), name.suffixVersion().orElse(1));
        return config.subscriptions().stream().anyMatch(subscription -> subscription.takes(name, version));
    }
}
