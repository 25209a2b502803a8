package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The row of the {@code source} table, which records the namespace, slot and publication that capture the tables.
 *
 * @param slotCreatedLsn the slot's initial LSN, in PostgreSQL's text format
 * @param started whether the engine's first position has been committed to Kafka
 */
public record Source(Ownership ownership, String slotCreatedLsn, boolean started) {

    static Optional<Source> read(Connection connection, TableNames tables) throws SQLException {
        return SchemaJdbc.first(
                connection,
                "SELECT namespace, slot, publication, slot_created_lsn::text, started_at IS NOT NULL FROM "
                        + tables.qualified(TableNames.SOURCE),
                row -> new Source(
                        new Ownership(row.getString(1), row.getString(2), row.getString(3)),
                        row.getString(4),
                        row.getBoolean(5)));
    }

    /** Describes each recorded name that differs from the given one; empty if all match. */
    public List<String> mismatches(Ownership other) {
        List<String> mismatches = new ArrayList<>();
        addIfDifferent(mismatches, "namespace", ownership.namespace(), other.namespace());
        addIfDifferent(mismatches, "slot", ownership.slot(), other.slot());
        addIfDifferent(mismatches, "publication", ownership.publication(), other.publication());
        return mismatches;
    }

    private static void addIfDifferent(List<String> mismatches, String field, String recorded, String other) {
        if (!recorded.equals(other)) {
            mismatches.add("%s %s, not %s".formatted(field, recorded, other));
        }
    }
}
