package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.Database;
import io.tailrace.operations.StoredHeaders;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Looks at rows of the outbox for the payload that their dead letters do not carry: plain reads by the index on the id, no lock. */
final class EventRows {

    /**
     * What stands under one id.
     *
     * @param rows that have it; two are two events
     * @param payloadBytes of the largest of them
     */
    record Found(int rows, int payloadBytes) {

        static final Found NOTHING = new Found(0, 0);
    }

    /**
     * Ids are given by applications and stand in headers that many can read: a row gives its payload only to a dead letter of its own name,
     * key and tenant.
     */
    private static final String IS_OF_LETTER =
            "t.id = ? AND t.event_name = ? AND t.ordering_key IS NOT DISTINCT FROM ? AND t.tenant_id IS NOT DISTINCT FROM ?";

    private static final String SIZES = """
            SELECT l.letter, count(*), max(coalesce(octet_length(t.payload::text), octet_length(t.payload_binary), 0))
            FROM unnest(?::uuid[], ?::text[], ?::text[], ?::text[], ?::text[]) l (id, name, key, tenant, letter)
            JOIN %s t ON t.id = l.id AND t.event_name = l.name
                AND t.ordering_key IS NOT DISTINCT FROM l.key AND t.tenant_id IS NOT DISTINCT FROM l.tenant
            GROUP BY l.letter""";

    /**
     * What of a row its dead letter may lack.
     *
     * @param payload as the capture carries it; null when the row has none
     * @param headers the row's own; others may be among them
     */
    record Content(@Nullable Bytes payload, Headers headers) {}

    private static final String CONTENT =
            "SELECT t.payload::text, t.payload_binary, t.headers::text FROM %s t WHERE " + IS_OF_LETTER;

    private final Database database;
    private final String table;

    EventRows(SourceConfig source) {
        this.database = new Database(source);
        this.table = source.tables().qualified(source.tables().outbox());
    }

    /** By {@link DeadLetter#key()}; what is not in it is not in the table. */
    Map<String, Found> look(Collection<DeadLetter> letters) {
        return database.call("looking at " + table, connection -> {
            Map<String, Found> found = new HashMap<>();
            try (PreparedStatement statement = readOnly(connection).prepareStatement(SIZES.formatted(table))) {
                statement.setArray(1, array(connection, letters, DeadLetter::rowId));
                statement.setArray(2, array(connection, letters, DeadLetter::name));
                statement.setArray(3, array(connection, letters, EventRows::key));
                statement.setArray(4, array(connection, letters, EventRows::tenant));
                statement.setArray(5, array(connection, letters, DeadLetter::key));
                try (ResultSet rows = statement.executeQuery()) {
                    while (rows.next()) {
                        found.put(rows.getString(1), new Found(rows.getInt(2), rows.getInt(3)));
                    }
                }
            }
            return found;
        });
    }

    /** Payload and headers; empty when the row is gone, or its headers cannot be read. */
    Optional<Content> content(DeadLetter letter) {
        return database.call("reading a row of " + table, connection -> {
            try (PreparedStatement statement = readOnly(connection).prepareStatement(CONTENT.formatted(table))) {
                identify(statement, letter);
                try (ResultSet row = statement.executeQuery()) {
                    if (!row.next()) {
                        return Optional.empty();
                    }
                    Bytes payload = payload(row.getString(1), row.getBytes(2)).orElse(null);
                    return StoredHeaders.read(row.getString(3)).map(headers -> new Content(payload, headers));
                }
            }
        });
    }

    private static void identify(PreparedStatement statement, DeadLetter letter) throws SQLException {
        statement.setObject(1, UUID.fromString(letter.rowId()));
        statement.setString(2, letter.name());
        statement.setString(3, key(letter));
        statement.setString(4, tenant(letter));
    }

    private static Array array(
            Connection connection, Collection<DeadLetter> letters, Function<DeadLetter, @Nullable String> part)
            throws SQLException {
        return connection.createArrayOf("text", letters.stream().map(part).toArray());
    }

    private static @Nullable String key(DeadLetter letter) {
        return letter.orderingKey().orElse(null);
    }

    private static @Nullable String tenant(DeadLetter letter) {
        return letter.headers().text(HeaderName.CE_TENANTID).orElse(null);
    }

    private static Optional<Bytes> payload(@Nullable String text, byte @Nullable [] binary) {
        if (text != null) {
            return Optional.of(Bytes.utf8(text));
        }
        return binary == null ? Optional.empty() : Optional.of(Bytes.of(binary));
    }

    private static Connection readOnly(Connection connection) throws SQLException {
        connection.setReadOnly(true);
        connection.setAutoCommit(false);
        try (Statement settings = connection.createStatement()) {
            // A row that a policy hides must not be taken for one that is gone: refused instead.
            settings.execute("SET LOCAL row_security = off");
        }
        return connection;
    }
}
