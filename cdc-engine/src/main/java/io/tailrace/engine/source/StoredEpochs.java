package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Place;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds the highest epoch, a counter of raw topic recreations, in the sequence numbers that pending and dead rows have
 * in PostgreSQL. After the loss of Kafka's data, nothing else records them.
 */
public final class StoredEpochs {

    private static final String HIGHEST_PLACE =
            "SELECT coalesce(max(place), 0) FROM %s WHERE place IS NOT NULL AND status IN ('PENDING', 'DEAD')";

    private static final String UNREADABLE =
            "this role may not read %1$s, so its waiting rows were not checked. If an earlier recovery raised the"
                    + " epoch (a counter of raw topic recreations), new rows can overtake them. The role needs: GRANT SELECT ON %1$s";

    private StoredEpochs() {}

    /**
     * Returns the highest epoch, or 0 if no row waits.
     *
     * @param warnings receives a message for each table that the role may not read
     */
    public static int highest(SourceConnections connections, TableNames tables, Consumer<String> warnings)
            throws SQLException {
        long place = 0;
        try (Connection connection = connections.openWithoutTimeout("tailrace-recover")) {
            for (String name : List.of(tables.internalCommand(), TableNames.DELIVERY)) {
                String table = tables.qualified(name);
                if (Sql.isTrue(connection, "SELECT has_table_privilege(?, 'SELECT')", table)) {
                    place = Math.max(place, Sql.one(connection, HIGHEST_PLACE.formatted(table), row -> row.getLong(1)));
                } else {
                    warnings.accept(UNREADABLE.formatted(table));
                }
            }
        }
        return Place.unpacked(place).epoch();
    }
}
