package io.tailrace.testing;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.ContractFiles;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Gives the events of the outbox the verdict that a router would give them. */
record ContractCheck(Contracts contracts, Rows rows) {

    private static final String COLUMNS = """
            id, event_name, event_version, payload::text, payload_binary, headers::text,
            coalesce(content_type, CASE WHEN payload IS NOT NULL THEN 'application/json' END) AS content_type""";

    /** @throws IllegalArgumentException with all problems of the directory */
    static Contracts load(String location) {
        try {
            return ContractFiles.load(location);
        } catch (InvalidContractException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** @throws AssertionError with a line for each event that breaks its contract */
    void assertKept(Connection connection) throws SQLException {
        if (contracts.all().isEmpty()) {
            return;
        }
        List<String> broken = rows.events(connection, COLUMNS, this::violationOf).stream()
                .flatMap(Optional::stream)
                .toList();
        if (!broken.isEmpty()) {
            throw new AssertionError(String.join(System.lineSeparator(), broken));
        }
    }

    private Optional<String> violationOf(ResultSet row) throws SQLException {
        UUID id = row.getObject("id", UUID.class);
        RowName name = RowName.event(row.getString("event_name")).name().orElse(null);
        if (name == null || isReceived(id, row.getString("headers"))) {
            return Optional.empty();
        }
        OptionalInt version = name.version(Rows.readVersion(row));
        if (version.isEmpty()) {
            return Optional.empty();
        }
        String json = row.getString("payload");
        byte[] binary = row.getBytes("payload_binary");
        Bytes payload = json != null ? Bytes.utf8(json) : binary == null ? null : Bytes.of(binary);
        return contracts
                .check(name, version.getAsInt(), row.getString("content_type"), payload)
                .filter(Checked::isViolated)
                .map(checked -> "the event %s.v%d breaks its contract: %s (id=%s)"
                        .formatted(name.unversioned(), version.getAsInt(), checked.describe(), id));
    }

    /** Other headers are not parsed, because a test may have made them malformed on purpose. */
    private static boolean isReceived(UUID id, @Nullable String headers) {
        return headers != null
                && headers.contains(Received.HEADER)
                && Received.of(id, RowJson.readHeaders(headers)).isPresent();
    }
}
