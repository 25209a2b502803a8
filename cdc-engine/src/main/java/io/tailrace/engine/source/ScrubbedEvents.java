package io.tailrace.engine.source;

import io.tailrace.contract.Plural;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.ScrubFlag;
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
 * @param inDoubt how many of them have no {@link ScrubFlag}, but a null secret that an earlier release can have left
 * @param ids the first few, those in doubt first; after a dry run, at least all that are in doubt
 */
public record ScrubbedEvents(long count, long inDoubt, List<UUID> ids) {

    private static final int FIRST_IDS = 10;

    /** Each row may hold a payload of a megabyte. */
    private static final int FETCH_SIZE = 64;

    private static final int BATCH_SIZE = 10_000;

    private static final String WITHHELD =
            "withheld: %s without a record, whose secrets were erased from the outbox after their delivery or"
                    + " discard. To send such an event again, insert it again with its secrets. The first ids are %s";

    private static final String IN_DOUBT =
            ". For %d of them, the only sign is a null secret in a row from before the upgrade. If your application wrote"
                    + " that null, the event may not have been delivered. A dry run with -o json lists these events under"
                    + " idsInDoubt. To publish them all as they are, run this statement, and then the same recovery again:"
                    + " UPDATE %s SET until = '-infinity'";

    /** Reads a payload only where the row may lack its mark. */
    private static final String CANDIDATES = """
            SELECT l.ctid::text AS candidate, t.id, t.event_name, t.headers::text, is_old,
                   CASE WHEN is_old THEN t.payload::text END AS payload, CASE WHEN is_old THEN t.payload_binary END AS payload_binary,
                   coalesce(t.content_type::text, CASE WHEN t.payload IS NOT NULL THEN 'application/json' END) AS content_type
              FROM %s t JOIN tailrace_lacking_event l ON l.id = t.id AND l.part = t.tableoid AND l.location = t.ctid,
                   LATERAL (SELECT l.inserted < least(%s, ?::timestamptz)) o (is_old)
             WHERE l.reached AND (is_old OR strpos(t.headers::text, ?) > 0)""";

    /**
     * Takes the scrubbed events out of a comparison's missing ones. A row without a mark was not scrubbed if it was never
     * published, or if a subscription has yet to finish it.
     *
     * @param publishedBefore a missing row that was inserted later was never published
     * @param unread the slot, if it can be read and has not been moved yet
     */
    public static ScrubbedEvents withhold(
            MissingRows missing,
            Secrets secrets,
            Optional<Instant> publishedBefore,
            Optional<SlotBacklog> unread,
            boolean isDryRun)
            throws SQLException {
        Connection connection = missing.connection();
        findCandidates(
                missing,
                secrets,
                secrets.isEmpty()
                        ? "-infinity"
                        : publishedBefore.map(Instant::toString).orElse("infinity"));
        if (Sql.isTrue(connection, "SELECT bool_or(in_doubt) IS TRUE FROM tailrace_withheld")) {
            Sql.run(
                    connection,
                    "DELETE FROM tailrace_withheld WHERE in_doubt AND id IN (SELECT d.event_id FROM %s d WHERE %s)"
                            .formatted(missing.tables().qualified(TableNames.DELIVERY), ScrubFlag.KEEPS_SECRETS));
            if (unread.isPresent()) {
                unread.get().deleteUnread(connection, "tailrace_withheld", "in_doubt");
            }
        }
        long count = Sql.run(
                connection,
                "DELETE FROM tailrace_lacking_event l USING tailrace_withheld w WHERE l.ctid = w.candidate");
        long inDoubt =
                Sql.one(connection, "SELECT count(*) FROM tailrace_withheld WHERE in_doubt", row -> row.getLong(1));
        return new ScrubbedEvents(
                count,
                inDoubt,
                Sql.list(
                        connection,
                        "SELECT id FROM tailrace_withheld ORDER BY in_doubt DESC, id LIMIT ?",
                        row -> row.getObject(1, UUID.class),
                        Math.max(FIRST_IDS, isDryRun ? inDoubt : 0)));
    }

    /** Is complete only after a dry run, because a recovery must not run out of memory. */
    public List<UUID> idsInDoubt() {
        return ids.stream().limit(inDoubt).toList();
    }

    /** Returns the note for the operator; empty if no event was withheld. */
    public Optional<String> note(TableNames tables) {
        String withheld = WITHHELD.formatted(
                Plural.of(count, "event"), ids.stream().limit(FIRST_IDS).toList());
        String doubt = inDoubt == 0 ? "" : IN_DOUBT.formatted(inDoubt, tables.qualified("unmarked_scrubs"));
        return count == 0 ? Optional.empty() : Optional.of(withheld + doubt);
    }

    private record Candidate(String location, UUID id, boolean isInDoubt) {}

    private static void findCandidates(MissingRows missing, Secrets secrets, String insertedBefore)
            throws SQLException {
        Connection connection = missing.connection();
        TableNames tables = missing.tables();
        Sql.run(connection, "CREATE TEMPORARY TABLE tailrace_withheld (candidate tid, id uuid, in_doubt boolean)");
        String sql = CANDIDATES.formatted(tables.qualified(tables.outbox()), ScrubFlag.unmarkedUntil(tables));
        List<Candidate> found = new ArrayList<>();
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, insertedBefore);
            statement.setString(2, SecretPaths.SCRUBBED_HEADER);
            statement.setFetchSize(FETCH_SIZE);
            ResultSet row = statement.executeQuery();
            while (row.next()) {
                boolean isMarked = ScrubFlag.isIn(row.getString("headers"));
                if (isMarked || (row.getBoolean("is_old") && hasNullSecret(row, secrets))) {
                    found.add(new Candidate(row.getString("candidate"), row.getObject("id", UUID.class), !isMarked));
                    if (found.size() == BATCH_SIZE) {
                        flush(connection, found);
                    }
                }
            }
        }
        flush(connection, found);
        Sql.run(connection, "ANALYZE tailrace_withheld");
    }

    private static boolean hasNullSecret(ResultSet row, Secrets secrets) throws SQLException {
        return ScrubFlag.hasNullSecret(
                secrets.ofEvent(row.getString("event_name")),
                OutboxReader.readPayload(row),
                row.getString("content_type"),
                row.getString("headers"));
    }

    private static void flush(Connection connection, List<Candidate> found) throws SQLException {
        Sql.run(
                connection,
                "INSERT INTO tailrace_withheld SELECT * FROM unnest(?::tid[], ?::uuid[], ?::boolean[])",
                Sql.array(connection, "text", found, Candidate::location),
                Sql.array(connection, "uuid", found, Candidate::id),
                Sql.array(connection, "boolean", found, Candidate::isInDoubt));
        found.clear();
    }
}
