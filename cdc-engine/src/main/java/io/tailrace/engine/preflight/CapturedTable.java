package io.tailrace.engine.preflight;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The outbox or the command table, as the catalogs describe it now.
 *
 * @param captured the columns that the engine needs
 * @param oid {@value #MISSING} if there is no table of that name
 * @param types the type of each column, as {@link #mismatch} takes them
 * @param unloggedPartitions the partitions whose rows do not reach the WAL, by their quoted names
 */
public record CapturedTable(
        String schema,
        String name,
        List<String> captured,
        long oid,
        Map<String, String> types,
        List<String> unloggedPartitions) {

    public static final long MISSING = 0;

    /** Stands for the name of every enum type. */
    public static final String ENUM = "enum";

    /** The types whose values Debezium hands on as PostgreSQL prints them. */
    private static final Set<String> TEXT_TYPES =
            Set.of("text", "varchar", "bpchar", "citext", "json", "jsonb", "uuid", "int2", "int4", "int8", ENUM);

    /**
     * Returns why rows with these columns cannot be read whole, such as "it has no column id". Further columns and
     * their order do not matter.
     *
     * @param columns the {@code pg_type.typname} of each column; for a domain, that of its base type
     */
    public Optional<String> mismatch(Map<String, String> columns) {
        for (String column : captured) {
            String type = columns.get(column);
            if (type == null) {
                return Optional.of("there is no column " + column);
            }
            boolean readable = switch (column) {
                case "payload_binary" -> type.equals("bytea");
                case "run_at" -> type.equals("timestamptz");
                default -> TEXT_TYPES.contains(type);
            };
            if (!readable) {
                return Optional.of("column %s has the type %s".formatted(column, type));
            }
        }
        return Optional.empty();
    }
}
