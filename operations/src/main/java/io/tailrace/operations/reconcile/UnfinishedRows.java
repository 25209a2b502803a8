package io.tailrace.operations.reconcile;

import io.tailrace.operations.OperatorDatabase;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The ids of a channel's pending and dead rows, in the order in which they are to be sent. Immutable once it is read. */
final class UnfinishedRows {

    static final UnfinishedRows NONE = new UnfinishedRows();

    /**
     * A revision above those that a restored database has lost. The router still knows these, and would ignore lower
     * ones. It counts the seconds since 2020, so it also exceeds the lost revisions of an earlier reconciliation.
     */
    static final String NEW_REVISION = "(extract(epoch FROM clock_timestamp()) - 1577836800)::integer";

    private static final int FETCH_SIZE = 10_000;

    private final List<UUID> ids = new ArrayList<>();
    private long dead;

    private UnfinishedRows() {}

    /**
     * Returns the rows of each channel that has any.
     *
     * @param query selects the id, the status and the channel
     */
    static Map<String, UnfinishedRows> read(OperatorDatabase database, String query, Object... parameters) {
        return database.read("finding unfinished rows", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(query)) {
                for (int i = 0; i < parameters.length; i++) {
                    statement.setObject(i + 1, parameters[i]);
                }
                statement.setFetchSize(FETCH_SIZE);
                Map<String, UnfinishedRows> channels = new HashMap<>();
                ResultSet row = statement.executeQuery();
                while (row.next()) {
                    UnfinishedRows rows = channels.computeIfAbsent(row.getString(3), _ -> new UnfinishedRows());
                    rows.ids.add(row.getObject(1, UUID.class));
                    rows.dead += "DEAD".equals(row.getString(2)) ? 1 : 0;
                }
                return channels;
            }
        });
    }

    List<UUID> ids() {
        return ids;
    }

    long dead() {
        return dead;
    }

    long pending() {
        return ids.size() - dead;
    }
}
