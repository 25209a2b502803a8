package io.tailrace.postgres.outbox;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.HeadersColumn;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Records in an outbox row's {@code headers} column that its secrets were erased. The name is reserved, so whoever applies
 * the rules for headers refuses to deliver the row, or a copy of it.
 *
 * <p>Earlier releases wrote no flag. The table {@code unmarked_scrubs} has the insert time up to which a null secret must
 * therefore be taken for an erased one.
 */
public final class ScrubFlag {

    private static final String NAME = SecretPaths.SCRUBBED_HEADER;

    /** An SQL condition: the outbox row {@code r} has the flag. */
    public static final String IS_IN_ROW = "coalesce(strpos(r.headers::text, '\"" + NAME + "\":') > 0, false)";

    /**
     * An SQL condition on the inbox row {@code d}, under which a null secret of its event is the application's own. Earlier
     * releases did not scrub an event that a subscription took, but a rerun can reopen any.
     */
    public static final String KEEPS_SECRETS = "d.status IN ('PENDING', 'DEAD') AND d.rerun IS NULL";

    private ScrubFlag() {}

    public static boolean isIn(@Nullable String headersJson) {
        return headersJson != null && headersJson.contains(NAME) && HeadersColumn.has(headersJson, NAME);
    }

    /** Puts the flag first, where it is found even if the rest is unreadable. It replaces JSON that is no object. */
    public static String addTo(@Nullable String headersJson) {
        if (headersJson != null && isIn(headersJson)) {
            return headersJson;
        }
        String object = headersJson == null ? "" : headersJson.strip();
        String members = object.startsWith("{") ? object.substring(1).stripLeading() : "}";
        return "{\"" + NAME + "\":\"true\"" + (members.equals("}") ? "" : ",") + members;
    }

    /** Whether a row without the flag looks as scrubbing would have left it. Its application may have written it so. */
    public static boolean hasNullSecret(
            SecretPaths paths, @Nullable Bytes payload, @Nullable String contentType, @Nullable String headersJson) {
        return !paths.isEmpty() && paths.hasNullSecret(payload, contentType, HeadersColumn.everyString(headersJson));
    }

    /** Returns an SQL expression for the insert time before which a scrubbed row may lack the flag. */
    public static String unmarkedUntil(TableNames names) {
        return "(SELECT coalesce(max(until), '-infinity') FROM " + names.qualified("unmarked_scrubs") + ")";
    }

    /** Returns a query for those of some ids whose outbox rows all have the flag. Its parameter is the array of ids. */
    public static String selectFlagged(TableNames names) {
        return "SELECT r.id FROM %s r WHERE r.id = ANY (?) GROUP BY r.id HAVING bool_and(%s)"
                .formatted(names.qualified(names.outbox()), IS_IN_ROW);
    }

    /** Notes that this release's engine has started. Executors of release 0.7 may have run beside an engine of 0.8. */
    public static void endUnmarkedScrubs(Connection connection, TableNames names) throws SQLException {
        String table = names.qualified("unmarked_scrubs");
        if (Sql.isTrue(connection, "SELECT has_table_privilege(to_regclass(?)::oid, 'UPDATE') IS TRUE", table)) {
            Sql.run(connection, "UPDATE " + table + " SET until = now() + interval '30 days' WHERE until = 'infinity'");
        }
    }
}
