package io.tailrace.engine.log;

import io.debezium.connector.postgresql.connection.ReplicationMessage.Column;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The columns of a table as the log names them, in its order. One object for all rows until the table changes. */
public final class Columns {

    private final String[] names;
    private final Map<String, Integer> indexes = new HashMap<>();

    private Columns(String[] names) {
        this.names = names;
        for (int i = 0; i < names.length; i++) {
            // Interned, so that a look-up by a constant compares no characters.
            indexes.put(names[i].intern(), i);
        }
    }

    static Columns of(List<Column> row) {
        return new Columns(row.stream().map(Column::getName).toArray(String[]::new));
    }

    /** Columns of these names. */
    public static Columns named(Collection<String> names) {
        return new Columns(names.toArray(String[]::new));
    }

    /** Whether a row has these columns. */
    boolean isOf(List<Column> row) {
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

    /** Where a column stands; -1 when there is none of that name. */
    public int index(String name) {
        return indexes.getOrDefault(name, -1);
    }
}
