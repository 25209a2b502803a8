package io.tailrace.client;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a list of events or commands with as few SQL statements as possible. One row is bound as plain parameters,
 * several rows as one array per column. Not thread-safe.
 */
final class RowBatch {

    /**
     * A statement in its single-row and multi-row forms. Both return the id and perhaps an outcome for each row, in input order.
     *
     * @param plain the cheapest form, for one row whose id is known; null if the outcome depends on the database
     */
    record BatchSql(
            String singleRow, String multiRow, @Nullable PlainInsert plain) {

        /**
         * Column aliases. {@code number} is an event's version or a command's attempt limit; {@code n} is the row
         * number.
         */
        private static final String ALIASES = """
                AS r (id, name, number, key, payload, content_type, headers, instant, delay, dedup_key, on_duplicate, payload_binary, n),
                (VALUES (?::text, ?::text, ?::text, ?::text, ?::text, ?::text))
                    AS o (tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)""";

        private static final String SINGLE_ROW = "(VALUES (" + "?::text, ".repeat(11) + "?::bytea, 1)) " + ALIASES;
        private static final String MULTI_ROW =
                "unnest(" + "?::text[], ".repeat(11) + "?::bytea[]) WITH ORDINALITY " + ALIASES;

        /** @param format reads from {@code :rows}, sorts with {@code :order}, and has no JDBC parameters of its own */
        static BatchSql of(String format, Object... arguments) {
            return new BatchSql(
                    format.replace(":rows", SINGLE_ROW).replace(":order", "").formatted(arguments),
                    format.replace(":rows", MULTI_ROW)
                            .replace(":order", "ORDER BY n")
                            .formatted(arguments),
                    null);
        }

        BatchSql with(PlainInsert insert) {
            return new BatchSql(singleRow, multiRow, insert);
        }
    }

    /** @param outcome that of {@code schedule_command}; null for other statements */
    record Written(UUID id, @Nullable String outcome) {}

    /** The columns that both tables have. */
    static final String COLUMNS = """
            ordering_key, payload, payload_binary, content_type, headers, tenant_id, user_id, user_roles, correlation_id, causation_id,
                traceparent""";

    /** The values of {@link #COLUMNS}. */
    static final String VALUES = """
            key, payload::json, payload_binary, content_type, json_object(headers::text[]), tenant_id, user_id, user_roles, correlation_id,
                causation_id, traceparent""";

    /** The same values and the id, as arguments of a function. */
    static final String ARGUMENTS = """
            id => id::uuid, ordering_key => key, payload => payload::json, payload_binary => payload_binary, content_type => content_type,
                headers => json_object(headers::text[]), tenant_id => tenant_id, user_id => user_id, user_roles => user_roles,
                correlation_id => correlation_id, causation_id => causation_id, traceparent => traceparent""";

    /** A new statement starts at either limit, which bounds the memory use of driver and server. */
    private static final int MAX_ROWS = 5_000;

    private static final long MAX_BYTES = 4L << 20;

    /** @param texts in the order of the statement's aliases */
    record RowValues(List<@Nullable String> texts, Content content) {
        private static final int HEADERS = 6;

        @Nullable
        String name() {
            return texts.get(1);
        }

        @Nullable
        String number() {
            return texts.get(2);
        }

        @Nullable
        String headers() {
            return texts.get(HEADERS);
        }

        @Nullable
        String instant() {
            return texts.get(7);
        }

        @Nullable
        String delay() {
            return texts.get(8);
        }

        @Nullable
        Bytes binary() {
            return content.payload().binary();
        }

        long size() {
            Bytes binary = binary();
            long size = binary == null ? 0 : binary.length();
            for (String text : texts) {
                size += text == null ? 0 : text.length();
            }
            return size;
        }
    }

    private final List<RowValues> rows = new ArrayList<>();
    private boolean allowsAutocommit = true;

    void add(RowName name, OptionalInt number, Content content, RunAt runAt, Command.@Nullable Dedup dedup) {
        Payload payload = content.payload();
        allowsAutocommit &= content.standsAlone();
        rows.add(new RowValues(
                Arrays.<@Nullable String>asList(
                        Objects.toString(content.id(), null),
                        name.text(),
                        number.isEmpty() ? null : Integer.toString(number.getAsInt()),
                        content.key(),
                        payload.json(),
                        payload.contentType(),
                        arrayLiteral(content.headers()),
                        runAt.instant(),
                        runAt.delay(),
                        dedup == null ? null : dedup.key(),
                        dedup == null ? null : dedup.onDuplicate().sqlValue()),
                content));
    }

    int size() {
        return rows.size();
    }

    /** Returns the name that all rows have; null if they differ. */
    @Nullable
    String commonName() {
        String first = rows.getFirst().name();
        return rows.stream().allMatch(row -> Objects.equals(first, row.name())) ? first : null;
    }

    /** Adds a header to each row that has room for it, and has none of that name. */
    void offerHeader(String name, String value) {
        rows.replaceAll(row -> row.content().canAddHeader(name, value) ? withHeader(row, name, value) : row);
    }

    /** @throws IllegalArgumentException if a row has no room for the header */
    void setHeader(String name, String value) {
        rows.replaceAll(row -> withHeader(row, name, value));
    }

    private static RowValues withHeader(RowValues row, String name, String value) {
        Content content = row.content().withHeader(name, value);
        row.texts().set(RowValues.HEADERS, arrayLiteral(content.headers()));
        return new RowValues(row.texts(), content);
    }

    List<Written> write(Connection connection, BatchSql sql, Origin origin, RowIds ids) throws SQLException {
        if (!allowsAutocommit && connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "the connection is in autocommit mode, so the row would commit separately from the application's changes;"
                            + " call setAutoCommit(false) first, or call standingAlone() on the row to allow this");
        }
        PlainInsert plain = sql.plain();
        if (plain == null || rows.isEmpty()) {
            return query(connection, sql, origin);
        }
        UUID given = rows.getLast().content().id();
        Optional<UUID> id =
                rows.size() > 1 ? Optional.empty() : Optional.ofNullable(given).or(ids::next);
        if (id.isPresent()) {
            plain.write(connection, id.get(), rows.getFirst(), origin);
            return List.of(new Written(id.get(), null));
        }
        Instant sent = ids.now();
        List<Written> results = query(connection, sql, origin);
        if (given == null) {
            ids.follow(results.getLast().id(), sent);
        }
        return results;
    }

    private List<Written> query(Connection connection, BatchSql sql, Origin origin) throws SQLException {
        List<Written> results = new ArrayList<>(rows.size());
        try (PreparedStatement statement =
                connection.prepareStatement(rows.size() == 1 ? sql.singleRow() : sql.multiRow())) {
            int from = 0;
            while (from < rows.size()) {
                int to = endOfStatement(from);
                bind(statement, rows.subList(from, to), origin);
                try (ResultSet result = statement.executeQuery()) {
                    boolean hasOutcome = result.getMetaData().getColumnCount() > 1;
                    while (result.next()) {
                        results.add(
                                new Written(result.getObject(1, UUID.class), hasOutcome ? result.getString(2) : null));
                    }
                }
                from = to;
            }
        }
        return List.copyOf(results);
    }

    private int endOfStatement(int from) {
        int to = from;
        long size = 0;
        while (to < rows.size() && to - from < MAX_ROWS && size < MAX_BYTES) {
            size += rows.get(to++).size();
        }
        return to;
    }

    private void bind(PreparedStatement statement, List<RowValues> chunk, Origin origin) throws SQLException {
        byte[][] binaries = chunk.stream()
                .map(row -> row.binary() == null ? null : row.binary().array())
                .toArray(byte[][]::new);
        int position = 0;
        if (rows.size() == 1) {
            for (String text : chunk.getFirst().texts()) {
                statement.setString(++position, text);
            }
            statement.setBytes(++position, binaries[0]);
        } else {
            while (position < chunk.getFirst().texts().size()) {
                int column = position;
                Object[] texts =
                        chunk.stream().map(row -> row.texts().get(column)).toArray(String[]::new);
                statement.setArray(++position, statement.getConnection().createArrayOf("text", texts));
            }
            statement.setArray(++position, statement.getConnection().createArrayOf("bytea", binaries));
        }
        bindOrigin(statement, position, origin);
    }

    /** Returns the position of the last parameter. */
    static int bindOrigin(PreparedStatement statement, int after, Origin origin) throws SQLException {
        int position = after;
        statement.setString(++position, origin.tenantId());
        statement.setString(++position, origin.userId());
        statement.setString(++position, origin.userRoles());
        statement.setString(++position, origin.correlationId());
        statement.setString(++position, origin.causationId());
        statement.setString(++position, origin.traceparent());
        return position;
    }

    /** Encodes alternating names and values as an array literal, because PostgreSQL has no ragged arrays. */
    private static @Nullable String arrayLiteral(Map<String, String> headers) {
        return headers.isEmpty()
                ? null
                : headers.entrySet().stream()
                        .flatMap(header -> Stream.of(header.getKey(), header.getValue()))
                        .map(text -> text.replace("\\", "\\\\").replace("\"", "\\\""))
                        .collect(Collectors.joining("\",\"", "{\"", "\"}"));
    }
}
