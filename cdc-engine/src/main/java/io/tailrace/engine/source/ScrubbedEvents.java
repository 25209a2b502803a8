package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.ScrubMark;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The missing events that a recovery withholds, because their rows have lost their secrets.
 *
 * @param unmarked how many of them have no {@link ScrubMark}, but are old enough to lack one, and have a null secret
 * @param firstIds the ids of the first few, those without a mark first
 */
public record ScrubbedEvents(long count, long unmarked, List<UUID> firstIds) {

    private static final int MAX_IDS = 10;

    /** Each row may hold a payload of a megabyte. */
    private static final int FETCH_SIZE = 64;

    private static final int DELETE_SIZE = 10_000;

    /** Reads a payload only where the row may lack its mark. */
    private static final String CANDIDATES = """
            SELECT l.ctid::text AS candidate, t.id, t.event_name, t.headers::text, is_old,
                   CASE WHEN is_old THEN t.payload::text END AS payload, CASE WHEN is_old THEN t.payload_binary END AS payload_binary,
                   coalesce(t.content_type::text, CASE WHEN t.payload IS NOT NULL THEN 'application/json' END) AS content_type
              FROM %s t JOIN tailrace_lacking_event l ON l.id = t.id AND l.part = t.tableoid AND l.location = t.ctid,
                   LATERAL (SELECT l.inserted < least(%s, ?::timestamptz)) o (is_old)
             WHERE l.reached AND (is_old OR strpos(t.headers::text, ?) > 0)""";

    /**
     * Takes the scrubbed events out of a comparison's missing ones.
     *
     * @param publishedBefore a missing row that was inserted later was never published, and so never scrubbed
     */
    public static ScrubbedEvents withhold(MissingRows missing, Secrets secrets, Optional<Instant> publishedBefore)
            throws SQLException {
        Connection connection = missing.connection();
        TableNames tables = missing.tables();
        String sql =
                CANDIDATES.formatted(tables.qualified(tables.outbox()), ScrubMark.unmarkedUntil(connection, tables));
        long count = 0;
        long unmarked = 0;
        List<UUID> markedIds = new ArrayList<>();
        List<UUID> unmarkedIds = new ArrayList<>();
        List<String> found = new ArrayList<>();
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(
                    1,
                    secrets.isEmpty()
                            ? "-infinity"
                            : publishedBefore.map(Instant::toString).orElse("infinity"));
            statement.setString(2, SecretPaths.SCRUBBED_HEADER);
            statement.setFetchSize(FETCH_SIZE);
            ResultSet row = statement.executeQuery();
            while (row.next()) {
                boolean isMarked = ScrubMark.isIn(row.getString("headers"));
                if (isMarked || (row.getBoolean("is_old") && hasNullSecret(row, secrets))) {
                    count++;
                    unmarked += isMarked ? 0 : 1;
                    List<UUID> ids = isMarked ? markedIds : unmarkedIds;
                    if (ids.size() < MAX_IDS) {
                        ids.add(row.getObject("id", UUID.class));
                    }
                    found.add(row.getString("candidate"));
                    if (found.size() == DELETE_SIZE) {
                        delete(connection, found);
                    }
                }
            }
        }
        delete(connection, found);
        unmarkedIds.addAll(markedIds);
        return new ScrubbedEvents(
                count, unmarked, unmarkedIds.stream().limit(MAX_IDS).toList());
    }

    private static boolean hasNullSecret(ResultSet row, Secrets secrets) throws SQLException {
        return ScrubMark.hasNullSecret(
                secrets.ofEvent(row.getString("event_name")),
                OutboxReader.readPayload(row),
                row.getString("content_type"),
                row.getString("headers"));
    }

    private static void delete(Connection connection, List<String> candidates) throws SQLException {
        Sql.run(
                connection,
                "DELETE FROM tailrace_lacking_event WHERE ctid = ANY (?::tid[])",
                Sql.array(connection, "text", candidates, each -> each));
        candidates.clear();
    }
}
