package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the events that {@code fill_event} and {@code emit} have noted in the current transaction. Needs no privilege. */
public final class NotedEvents {
    /** Reads the notes, empties them and sets the watched names, in this order. */
    private static final String EXCHANGE = """
            WITH noted AS MATERIALIZED (SELECT current_setting('tailrace.noted_events', true) AS notes,
                    current_setting('tailrace.watched_events', true) AS watched),
                renewed AS MATERIALIZED (SELECT *, set_config('tailrace.noted_events', '', true) AS emptied,
                    set_config('tailrace.watched_events', ?, true) AS watching FROM noted)
            SELECT note->>0, note->>1, note->>2, coalesce(note->>3, '{}'), watched = ''
              FROM renewed, json_array_elements(concat('[', rtrim(notes, ','), ']')::json) note""";

    private static final String ANY_AGREES = """
            SELECT 1 FROM unnest(?::text[]::jsonb[]) published, CAST(?::text AS jsonb) written
             WHERE published @> jsonb_strip_nulls(written) OR jsonb_strip_nulls(published) <@ written LIMIT 1""";

    /**
     * An event that was written in SQL.
     *
     * @param name without a version suffix
     * @param hasOverflowed whether later events may be missing from the notes
     */
    public record Note(
            String name, @Nullable String key, @Nullable String tenant, String json, boolean hasOverflowed) {}

    private NotedEvents() {}

    /** Returns the notes since the last call, and watches the given names from now on. */
    public static List<Note> take(Connection connection, Set<String> names) throws SQLException {
        return Sql.list(
                connection,
                EXCHANGE,
                row -> new Note(
                        row.getString(1), row.getString(2), row.getString(3), row.getString(4), row.getBoolean(5)),
                String.join(" ", names));
    }

    /** Returns whether one of the payloads contains the written one or is contained in it. Null fields do not count. */
    public static boolean anyAgrees(Connection connection, List<String> payloads, String written) throws SQLException {
        var array = connection.createArrayOf(
                "text", payloads.stream().map(NotedEvents::forJsonb).toArray());
        return !Sql.list(connection, ANY_AGREES, row -> row.getInt(1), array, forJsonb(written))
                .isEmpty();
    }

    /** Replaces the escapes of NUL and of surrogates, for which jsonb could abort the transaction. */
    private static String forJsonb(String json) {
        return json.replaceAll("(?<=\\\\)u(0000|[dD][89a-fA-F])", "t$1");
    }
}
