package io.tailrace.engine.debezium;

import io.debezium.connector.postgresql.connection.ReplicationMessage.Column;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The column names of a captured table in WAL order, with lookup by name. Rows share one instance until the table is
 * altered.
 */
public final class ColumnLayout {

    private final String[] names;
    private final Map<String, Integer> indexes = new HashMap<>();

    private ColumnLayout(String[] names) {
        this.names = names;
        for (int i = 0; i < names.length; i++) {
            // Interned, so that a look-up by a constant compares no characters.
            indexes.put(names[i].intern(), i);
        }
    }

    static ColumnLayout of(List<Column> row) {
        return new ColumnLayout(row.stream().map(Column::getName).toArray(String[]::new));
    }

    public static ColumnLayout named(Collection<String> names) {
        return new ColumnLayout(names.toArray(String[]::new));
    }

    boolean matches(List<Column> row) {
        if (row.size() != names.length) {
            return false;
        }
        for (int i = 0; i < names.length; i++) {
            if (!names[i].equals(row.get(i).getName())) {
                return false;
            }
        }
        return true;
    }

    /** Returns the index of a column, or -1 if there is none. */
    public int indexOf(String name) {
        return indexes.getOrDefault(name, -1);
    }
}
