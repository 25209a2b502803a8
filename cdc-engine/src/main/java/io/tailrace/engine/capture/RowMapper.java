package io.tailrace.engine.capture;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.engine.log.Columns;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Maps outbox or command rows with a given column list to raw records. Events written by {@code emit} are mapped here
 * too.
 *
 * <p>{@code run_at} is the only captured time column; the router needs it because it has no database. It is converted
 * here, because a bigint column would burden applications and not every PostgreSQL version publishes generated columns.
 */
final class RowMapper {

    private static final Bytes SPEC_VERSION = Bytes.utf8("1.0");
    private static final Bytes JSON = Bytes.utf8("application/json");
    private static final Bytes OCTETS = Bytes.utf8("application/octet-stream");
    private static final Bytes INLINE = Bytes.utf8("inline");
    private static final Bytes NULL = Bytes.utf8("null");
    private static final Bytes EMPTY = Bytes.utf8("");

    private final CaptureSettings settings;
    private final Kind kind;
    private final Columns columns;
    private final Bytes kindText;
    private final Bytes seq;
    private final Bytes source;

    RowMapper(CaptureSettings settings, Kind kind, Columns columns) {
        if (columns.index("id") < 0) {
            throw new IllegalStateException("the table of " + kind.text()
                    + "s has no column id, or the publication leaves it out. For the fix, run: tailrace db check");
        }
        this.settings = settings;
        this.kind = kind;
        this.columns = columns;
        this.kindText = Bytes.utf8(kind.text());
        this.seq = Bytes.utf8(Integer.toString(settings.epoch()));
        this.source = Bytes.utf8(settings.ceSource());
    }

    /** Recognizes a captured table by the column that only it has; empty for other tables. */
    static Optional<RowMapper> of(CaptureSettings settings, Columns columns) {
        if (columns.index("event_name") >= 0) {
            return Optional.of(new RowMapper(settings, Kind.EVENT, columns));
        }
        return columns.index("command_name") >= 0
                ? Optional.of(new RowMapper(settings, Kind.COMMAND, columns))
                : Optional.empty();
    }

    Kind kind() {
        return kind;
    }

    /** @param problem may already hold an error for this row */
    RawRecord map(@Nullable Object[] row, Problem problem, Bytes ceTime, Bytes xid) {
        boolean command = kind == Kind.COMMAND;
        Bytes id = Objects.requireNonNullElse(get(row, "id"), EMPTY);
        Bytes name = Objects.requireNonNullElse(get(row, command ? "command_name" : "event_name"), EMPTY);
        Bytes key = get(row, "ordering_key");
        Headers.Builder out = Headers.builder();
        add(out, HeaderName.CE_SPECVERSION, SPEC_VERSION);
        add(out, HeaderName.CE_ID, id);
        add(out, HeaderName.CE_TYPE, name);
        add(out, HeaderName.CE_SOURCE, source);
        add(out, HeaderName.CE_TIME, ceTime);
        add(out, HeaderName.CE_PARTITIONKEY, key);
        add(out, HeaderName.CE_EVENTVERSION, get(row, "event_version"));
        Bytes value = payload(row, out, problem);
        add(out, HeaderName.CE_TENANTID, get(row, "tenant_id"));
        add(out, HeaderName.CE_USERID, get(row, "user_id"));
        add(out, HeaderName.CE_USERROLES, get(row, "user_roles"));
        add(out, HeaderName.CE_CORRELATIONID, get(row, "correlation_id"));
        add(out, HeaderName.CE_CAUSATIONID, get(row, "causation_id"));
        add(out, HeaderName.TRACEPARENT, get(row, "traceparent"));
        Bytes own = get(row, "headers");
        if (own != null) {
            RowHeaders.parse(own.utf8(), problem).forEach(out::add);
        }
        add(out, HeaderName.KIND, kindText);
        add(out, HeaderName.SEQ, seq);
        add(out, HeaderName.XID, xid);
        add(out, HeaderName.PAYLOAD, value == null ? NULL : INLINE);
        if (command) {
            notBefore(get(row, "run_at"), out, problem);
        }
        problem.write(out);
        String topic = command ? settings.rawCommands() : settings.rawEvents();
        return settings.limit().fit(new RawRecord(topic, key == null ? id : key, value, out.build()));
    }

    private @Nullable Bytes payload(@Nullable Object[] row, Headers.Builder out, Problem problem) {
        Bytes json = get(row, "payload");
        Bytes binary = get(row, "payload_binary");
        Bytes stated = get(row, "content_type");
        if (json != null && binary != null) {
            problem.note("both payload and payload_binary are set");
        }
        if (stated != null) {
            add(out, HeaderName.CONTENT_TYPE, stated);
        } else if (json != null || binary != null) {
            add(out, HeaderName.CONTENT_TYPE, json != null ? JSON : OCTETS);
        }
        return json != null ? json : binary;
    }

    private static void notBefore(@Nullable Bytes runAt, Headers.Builder out, Problem problem) {
        String text = runAt == null ? "-infinity" : runAt.utf8();
        try {
            // Rounded up, because a command is never run early.
            long millis = switch (text) {
                case "infinity" -> Long.MAX_VALUE;
                case "-infinity" -> 0;
                default ->
                    OffsetDateTime.parse(text).toInstant().plusNanos(999_999).toEpochMilli();
            };
            add(out, HeaderName.NOT_BEFORE, Bytes.utf8(Long.toString(Math.max(0, millis))));
        } catch (DateTimeException notAnInstant) {
            problem.note("run_at '" + text + "' is not a valid timestamp");
        }
    }

    private static void add(Headers.Builder out, HeaderName name, @Nullable Bytes value) {
        if (value != null) {
            out.add(name.key(), value);
        }
    }

    private @Nullable Bytes get(@Nullable Object[] row, String column) {
        int index = columns.index(column);
        Object value = index < 0 ? null : row[index];
        if (value == null) {
            return null;
        }
        return value instanceof byte[] bytes ? Bytes.of(bytes) : Bytes.utf8(value.toString());
    }
}
