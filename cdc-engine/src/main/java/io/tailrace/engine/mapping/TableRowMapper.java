package io.tailrace.engine.mapping;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.debezium.ColumnLayout;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.postgres.format.HeadersColumn;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts rows inserted into the outbox or command table to Kafka records for the raw topics, given the table's column
 * list. Events written by {@code emit} are mapped here too.
 *
 * <p>{@code run_at} is the only captured time column; the router needs it because it has no database. It is converted
 * here, because a bigint column would burden applications and not every PostgreSQL version publishes generated columns.
 */
final class TableRowMapper {

    private static final Bytes SPEC_VERSION = Bytes.utf8("1.0");
    private static final Bytes JSON = Bytes.utf8("application/json");
    private static final Bytes OCTETS = Bytes.utf8("application/octet-stream");
    private static final Bytes INLINE = Bytes.utf8(PayloadForm.INLINE.text());
    private static final Bytes NULL = Bytes.utf8(PayloadForm.NULL.text());
    private static final Bytes EMPTY = Bytes.utf8("");

    private final CaptureSettings settings;
    private final RecordKind kind;
    private final ColumnLayout columns;
    private final int eventNameIndex;
    private final Bytes kindText;
    private final Bytes seq;
    private final Bytes source;

    TableRowMapper(CaptureSettings settings, RecordKind kind, ColumnLayout columns) {
        if (columns.indexOf("id") < 0) {
            throw new IllegalStateException("the table of " + kind.text()
                    + "s has no column id, or the publication leaves it out. For the fix, run: tailrace db check");
        }
        this.settings = settings;
        this.kind = kind;
        this.columns = columns;
        this.eventNameIndex = columns.indexOf("event_name");
        this.kindText = Bytes.utf8(kind.text());
        this.seq = Bytes.utf8(Integer.toString(settings.epoch()));
        this.source = Bytes.utf8(settings.ceSource());
    }

    /** Recognizes a captured table by the column that only it has; empty for other tables. */
    static Optional<TableRowMapper> of(CaptureSettings settings, ColumnLayout columns) {
        if (columns.indexOf("event_name") >= 0) {
            return Optional.of(new TableRowMapper(settings, RecordKind.EVENT, columns));
        }
        return columns.indexOf("command_name") >= 0
                ? Optional.of(new TableRowMapper(settings, RecordKind.COMMAND, columns))
                : Optional.empty();
    }

    RecordKind kind() {
        return kind;
    }

    boolean isMovedRow(@Nullable Object[] row) {
        return eventNameIndex >= 0 && MovedTables.ROW_NAME.equals(row[eventNameIndex]);
    }

    /** @param validation may already hold an error for this row */
    CapturedRecord map(@Nullable Object[] row, RowValidation validation, Bytes ceTime, Bytes xid) {
        boolean isCommand = kind == RecordKind.COMMAND;
        Bytes id = Objects.requireNonNullElse(get(row, "id"), EMPTY);
        Bytes name = Objects.requireNonNullElse(get(row, isCommand ? "command_name" : "event_name"), EMPTY);
        Bytes key = get(row, "ordering_key");
        Headers.Builder headers = Headers.builder();
        add(headers, HeaderName.CE_SPECVERSION, SPEC_VERSION);
        add(headers, HeaderName.CE_ID, id);
        add(headers, HeaderName.CE_TYPE, name);
        add(headers, HeaderName.CE_SOURCE, source);
        add(headers, HeaderName.CE_TIME, ceTime);
        add(headers, HeaderName.CE_PARTITIONKEY, key);
        add(headers, HeaderName.CE_EVENTVERSION, get(row, "event_version"));
        Bytes value = payload(row, headers, validation);
        add(headers, HeaderName.CE_TENANTID, get(row, "tenant_id"));
        add(headers, HeaderName.CE_USERID, get(row, "user_id"));
        add(headers, HeaderName.CE_USERROLES, get(row, "user_roles"));
        add(headers, HeaderName.CE_CORRELATIONID, get(row, "correlation_id"));
        add(headers, HeaderName.CE_CAUSATIONID, get(row, "causation_id"));
        add(headers, HeaderName.TRACEPARENT, get(row, "traceparent"));
        Bytes customHeaders = get(row, "headers");
        if (customHeaders != null) {
            HeadersColumn column = HeadersColumn.parseUtf8(customHeaders);
            column.valid().forEach(headers::add);
            column.problems().forEach(validation::addError);
        }
        add(headers, HeaderName.KIND, kindText);
        add(headers, HeaderName.SEQ, seq);
        add(headers, HeaderName.XID, xid);
        add(headers, HeaderName.PAYLOAD, value == null ? NULL : INLINE);
        if (isCommand) {
            addNotBefore(valueOf(row, "run_at"), headers, validation);
        }
        validation.writeHeaders(headers);
        String topic = isCommand ? settings.rawCommands() : settings.rawEvents();
        return settings.limit().fit(new CapturedRecord(topic, key == null ? id : key, value, headers.build()));
    }

    private @Nullable Bytes payload(@Nullable Object[] row, Headers.Builder headers, RowValidation validation) {
        Bytes json = get(row, "payload");
        Bytes binary = get(row, "payload_binary");
        Bytes contentType = get(row, "content_type");
        if (json != null && binary != null) {
            validation.addError("both payload and payload_binary are set");
        }
        if (contentType != null) {
            add(headers, HeaderName.CONTENT_TYPE, contentType);
        } else if (json != null || binary != null) {
            add(headers, HeaderName.CONTENT_TYPE, json != null ? JSON : OCTETS);
        }
        return json != null ? json : binary;
    }

    private static void addNotBefore(@Nullable Object runAt, Headers.Builder headers, RowValidation validation) {
        try {
            long millis = runAt instanceof Instant instant
                    ? roundedUp(instant)
                    : parseMillis(Objects.toString(runAt, "-infinity"));
            add(headers, HeaderName.NOT_BEFORE, Bytes.utf8(Long.toString(Math.max(0, millis))));
        } catch (DateTimeException _) {
            validation.addError("run_at '" + runAt + "' is not a valid timestamp");
        }
    }

    private static long parseMillis(String runAt) {
        return switch (runAt) {
            case "infinity" -> Long.MAX_VALUE;
            case "-infinity" -> 0;
            default -> roundedUp(OffsetDateTime.parse(runAt).toInstant());
        };
    }

    /** A command is never run early. */
    private static long roundedUp(Instant runAt) {
        return runAt.plusNanos(999_999).toEpochMilli();
    }

    private @Nullable Object valueOf(@Nullable Object[] row, String column) {
        int index = columns.indexOf(column);
        return index < 0 ? null : row[index];
    }

    private static void add(Headers.Builder headers, HeaderName name, @Nullable Bytes value) {
        if (value != null) {
            headers.add(name.key(), value);
        }
    }

    @Nullable
    Bytes get(@Nullable Object[] row, String column) {
        Object value = valueOf(row, column);
        if (value == null) {
            return null;
        }
        return value instanceof byte[] bytes ? Bytes.of(bytes) : Bytes.utf8(value.toString());
    }
}
