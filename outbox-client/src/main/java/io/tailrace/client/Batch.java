package io.tailrace.client;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends many rows in few statements, as one array for each column. Used by one thread. */
final class Batch {

    /**
     * The rows of one statement, numbered by {@code n}. A statement has no other parameters.
     * {@code number} is an event's version or a command's most attempts.
     */
    static final String ROWS = """
            unnest(?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[],
                    ?::bytea[])
                WITH ORDINALITY AS r (id, name, number, key, payload, content_type, headers, instant, delay, dedup_key, on_duplicate,
                    payload_binary, n),
                (VALUES (?::text, ?::text, ?::text, ?::text, ?::text, ?::text))
                    AS o (tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)""";

    /** The columns that both tables have. */
    static final String COLUMNS = """
            ordering_key, payload, payload_binary, content_type, headers, tenant_id, user_id, user_roles, correlation_id, causation_id,
                traceparent""";

    /** The values of {@link #COLUMNS}, from {@link #ROWS}. */
    static final String VALUES = """
            key, payload::json, payload_binary, content_type, json_object(headers::text[]), tenant_id, user_id, user_roles, correlation_id,
                causation_id, traceparent""";

    /** The same values and the id, as arguments of a function. */
    static final String ARGUMENTS = """
            id => id::uuid, ordering_key => key, payload => payload::json, payload_binary => payload_binary, content_type => content_type,
                headers => json_object(headers::text[]), tenant_id => tenant_id, user_id => user_id, user_roles => user_roles,
                correlation_id => correlation_id, causation_id => causation_id, traceparent => traceparent""";

    /** A statement ends at either limit, which bounds the memory of driver and server. */
    private static final int MAX_ROWS = 5_000;

    private static final long MAX_SIZE = 4L << 20;

    /** Reads the result for one row. */
    interface Reader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private record Values(
            List<@Nullable String> texts, @Nullable Bytes binary) {
        long size() {
            long size = binary == null ? 0 : binary.length();
            for (String text : texts) {
                size += text == null ? 0 : text.length();
            }
            return size;
        }
    }

    private final List<Values> rows = new ArrayList<>();
    private boolean standsAlone = true;

    void add(RowName name, OptionalInt number, Content content, RunAt runAt, Command.@Nullable Dedup dedup) {
        Payload payload = content.payload();
        standsAlone &= content.standsAlone();
        rows.add(new Values(
                Arrays.<@Nullable String>asList(
                        Objects.toString(content.id(), null),
                        name.text(),
                        number.isEmpty() ? null : Integer.toString(number.getAsInt()),
                        content.key(),
                        payload.json(),
                        payload.contentType(),
                        arrayLiteral(content.headers()),
                        runAt.instantText(),
                        runAt.delay(),
                        dedup == null ? null : dedup.key(),
                        dedup == null ? null : dedup.onDuplicate().text()),
                payload.binary()));
    }

    /** @param sql reads {@link #ROWS} and returns one result for each, in order */
    <T> List<T> write(Connection connection, String sql, Origin origin, Reader<T> reader) throws SQLException {
        Statements.requireTransaction(connection, standsAlone);
        List<T> results = new ArrayList<>(rows.size());
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            int from = 0;
            while (from < rows.size()) {
                int to = endOfStatement(from);
                bind(new Statements(statement), rows.subList(from, to)).origin(origin);
                try (ResultSet result = statement.executeQuery()) {
                    while (result.next()) {
                        results.add(reader.read(result));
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
        while (to < rows.size() && to - from < MAX_ROWS && size < MAX_SIZE) {
            size += rows.get(to++).size();
        }
        return to;
    }

    private static Statements bind(Statements statement, List<Values> part) throws SQLException {
        for (int column = 0; column < part.get(0).texts().size(); column++) {
            @Nullable String[] texts = new String[part.size()];
            for (int row = 0; row < texts.length; row++) {
                texts[row] = part.get(row).texts().get(column);
            }
            statement.array("text", texts);
        }
        byte[][] binaries = new byte[part.size()][];
        for (int row = 0; row < binaries.length; row++) {
            Bytes binary = part.get(row).binary();
            if (binary != null) {
                binaries[row] = binary.array();
            }
        }
        return statement.array("bytea", binaries);
    }

    /** Names and values in turn, as a literal: the elements of an array cannot be arrays of different lengths. */
    private static @Nullable String arrayLiteral(Map<String, String> headers) {
        return headers.isEmpty()
                ? null
                : headers.entrySet().stream()
                        .flatMap(header -> Stream.of(header.getKey(), header.getValue()))
                        .map(text -> text.replace("\\", "\\\\").replace("\"", "\\\""))
                        .collect(Collectors.joining("\",\"", "{\"", "\"}"));
    }
}
