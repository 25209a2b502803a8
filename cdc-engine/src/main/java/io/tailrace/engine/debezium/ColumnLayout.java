package io.tailrace.engine.debezium;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The names of a row's values, with lookup by name. The rows of a table share one instance until it is altered. */
public final class ColumnLayout {

    private final Map<String, Integer> indexes = new HashMap<>();
    private final @Nullable String problem;

    private ColumnLayout(Collection<String> names, @Nullable String problem) {
        this.problem = problem;
        for (String name : names) {
            // Interned, so that a look-up by a constant compares no characters.
            indexes.put(name.intern(), indexes.size());
        }
    }

    public static ColumnLayout named(Collection<String> names) {
        return new ColumnLayout(names, null);
    }

    /** The layout of rows that were written in another shape than the engine needs. They have no values. */
    static ColumnLayout unreadable(String problem) {
        return new ColumnLayout(List.of(), problem);
    }

    /** Why rows of this layout must not be published; null if they are whole. */
    public @Nullable String problem() {
        return problem;
    }

    /** Returns the index of a column, or -1 if there is none. */
    public int indexOf(String name) {
        return indexes.getOrDefault(name, -1);
    }
}
