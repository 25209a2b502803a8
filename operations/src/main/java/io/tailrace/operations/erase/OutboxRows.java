package io.tailrace.operations.erase;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * Finds and deletes the target's events in the outbox.
 *
 * @param source restricted to one source
 */
record OutboxRows(TailraceConfig source, ErasureTarget target) {

    private static final String NAME = "event_name";

    private static final String COLUMNS = "id, event_name, ordering_key, tenant_id, event_version";

    private static final String OF_OTHERS = "SELECT id FROM %s WHERE NOT %s AND id = ANY (?)";

    private static final String REPEATED =
            "SELECT id, count(*) FROM %s WHERE id = ANY (?) GROUP BY id, event_name, ordering_key HAVING count(*) > 1";

    private static final String DELETE = "DELETE FROM %s WHERE %s AND id = ANY (?) RETURNING event_name";

    private static final String NO_REPLICA_IDENTITY = "55000";

    List<Event> find(Connection connection, Predicate<UUID> slice, Progress progress) throws SQLException {
        return Statements.scan(connection, table(), NAME, COLUMNS, target, slice, progress, OutboxRows::read);
    }

    /** Returns those of the ids that an event outside the target has too. */
    Set<UUID> shared(Connection connection, List<UUID> ids) throws SQLException {
        Set<UUID> shared = new HashSet<>();
        for (List<UUID> batch : ids.stream()
                .gather(Gatherers.windowFixed(Statements.READ_BATCH))
                .toList()) {
            shared.addAll(Sql.list(
                    connection,
                    OF_OTHERS.formatted(table(), target.condition(NAME)),
                    row -> row.getObject(1, UUID.class),
                    target.parameters(connection.createArrayOf("uuid", batch.toArray()))));
        }
        return shared;
    }

    /** Commits each batch, and returns the numbers of deleted rows. */
    ErasureCounts delete(Connection connection, List<UUID> ids, String operator, Progress progress)
            throws SQLException {
        progress.begin("erasing events");
        ErasureCounts deleted = new ErasureCounts();
        for (List<UUID> batch : ids.stream()
                .gather(Gatherers.windowFixed(Statements.READ_BATCH))
                .toList()) {
            Array array = connection.createArrayOf("uuid", batch.toArray());
            acceptRepeated(connection, array, operator);
            try {
                deleteBatch(connection, array, deleted);
            } catch (SQLException e) {
                if (!NO_REPLICA_IDENTITY.equals(e.getSQLState())) {
                    throw e;
                }
                // A new partition needs one if another tool publishes its deletes.
                connection.rollback();
                Sql.run(connection, "SELECT " + tables().qualified("set_replica_identity") + "()");
                deleteBatch(connection, array, deleted);
            }
            progress.add(batch.size());
        }
        return deleted;
    }

    private void deleteBatch(Connection connection, Array ids, ErasureCounts deleted) throws SQLException {
        Statements.begin(connection);
        List<String> names = Sql.list(
                connection,
                DELETE.formatted(table(), target.condition(NAME)),
                row -> row.getString(1),
                target.parameters(ids));
        Commits.commit(connection);
        names.forEach(name -> deleted.add(name, Counts.EVENT));
    }

    /** Only the rows tell {@code verify} that equal records of one id are no doubles, so it is told before they go. */
    private void acceptRepeated(Connection connection, Array ids, String operator) throws SQLException {
        Sql.RowMapper<List<Finding>> doubles = row -> {
            UUID id = row.getObject(1, UUID.class);
            return IntStream.rangeClosed(2, row.getInt(2))
                    .mapToObj(copies -> new Finding(
                            Topics.EVENTS, id, "", "", Finding.Fault.DOUBLED, "", Instant.EPOCH, copies, -1, -1, 0))
                    .toList();
        };
        List<Finding> findings = Sql.list(connection, REPEATED.formatted(table()), doubles, ids).stream()
                .flatMap(List::stream)
                .toList();
        if (!findings.isEmpty()) {
            new VerifyRecords(source).accept(findings, operator);
        }
    }

    private static Event read(ResultSet row) throws SQLException {
        Long version = Sql.nullableLong(row, "event_version");
        return new Event(
                row.getObject("id", UUID.class),
                row.getString("event_name"),
                row.getString("ordering_key"),
                Objects.requireNonNullElse(row.getString("tenant_id"), ""),
                version == null ? OptionalInt.empty() : OptionalInt.of(version.intValue()));
    }

    private TableNames tables() {
        return source.source().tables();
    }

    private String table() {
        return tables().qualified(tables().outbox());
    }
}
