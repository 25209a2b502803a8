package io.tailrace.contract.name;

import java.util.Objects;

/**
 * The schema and table names of Tailrace's tables. Each may be any PostgreSQL identifier of up to 63 bytes, so SQL must
 * use {@link #quoted}.
 *
 * @param schema the schema of all tables and functions
 * @param outbox the event table
 * @param internalCommand the command table
 */
public record TableNames(String schema, String outbox, String internalCommand) {

    /** The names used unless configured otherwise. */
    public static final TableNames DEFAULT = new TableNames("tailrace", "outbox", "internal_command");

    /** The fixed name of the inbox table, in the same schema. */
    public static final String DELIVERY = "delivery";

    /** One row for each database from which the rows come. */
    public static final String DATA_ORIGIN = "data_origin";

    /** The ids of erased events. */
    public static final String ERASED_EVENT = "erased_event";

    public static final String CORRECTED_PAYLOAD = "corrected_payload";
    public static final String RUN_LOG = "run_log";
    public static final String SECRET_PATH = "secret_path";
    public static final String SUBSCRIPTION_PATTERN = "subscription_pattern";
    public static final String SUBSCRIPTION_WAIT = "subscription_wait";

    /** The fixed name of the single-row table that records the owner of the tables, in the same schema. */
    public static final String SOURCE = "source";

    public TableNames {
        requireIdentifier(schema, "schema");
        requireIdentifier(outbox, "outbox table");
        requireIdentifier(internalCommand, "command table");
    }

    /** Returns the quoted form {@code "schema"."name"}. */
    public String qualified(String name) {
        return quoted(schema) + "." + quoted(name);
    }

    /** Quotes a PostgreSQL identifier, doubling embedded quotes. */
    public static String quoted(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }

    private static void requireIdentifier(String name, String label) {
        Objects.requireNonNull(name, label);
        int bytes = name.getBytes(java.nio.charset.StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > 63 || name.indexOf('\0') >= 0) {
            throw new IllegalArgumentException(
                    label + " '" + name + "' must be an identifier of 1 to 63 bytes without NUL");
        }
    }
}
