package io.tailrace.engine.source;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Place;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Finds the highest epoch, a counter of raw topic recreations, in the sequence numbers that pending and dead rows have
 * in PostgreSQL. After the loss of Kafka's data, nothing else records them.
 */
public final class StoredEpochs {

    private static final String HIGHEST_PLACE =
            "SELECT coalesce(max(place), 0) FROM %s WHERE place IS NOT NULL AND status IN ('PENDING', 'DEAD')";

    private static final String UNREADABLE =
            "This role may not read %1$s. Kafka has no position, so the recovery must read the waiting rows there, or new"
                    + " rows could overtake them. The role needs: GRANT SELECT ON %1$s";

    private StoredEpochs() {}

    /**
     * Returns the highest epoch, or 0 if no row waits.
     *
     * @throws StartRefused if the role may not read one of the tables
     */
    public static int highest(SourceConnections connections, TableNames tables) throws SQLException {
        long place = 0;
        try (Connection connection = connections.openWithoutTimeout("tailrace-recover")) {
            for (String name : List.of(tables.internalCommand(), TableNames.DELIVERY)) {
                String table = tables.qualified(name);
                if (!Sql.isTrue(connection, "SELECT has_table_privilege(?, 'SELECT')", table)) {
                    throw new StartRefused(UNREADABLE.formatted(table));
                }
                place = Math.max(place, Sql.one(connection, HIGHEST_PLACE.formatted(table), row -> row.getLong(1)));
            }
        }
        return Place.unpacked(place).epoch();
    }
}
