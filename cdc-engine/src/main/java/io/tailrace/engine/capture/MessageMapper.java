package io.tailrace.engine.capture;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Origin;
import io.tailrace.engine.log.Columns;
import io.tailrace.engine.log.LogPoint;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Maps an event that was written as a WAL message to a raw record, after validating it as the outbox table's
 * constraints would. An invalid message becomes a dead letter. One without a readable schema does so in every engine of
 * the database, with an id derived from its LSN.
 */
final class MessageMapper {

    /** In characters, like all limits in this class. */
    static final int MAX_KEY = 512;

    private static final int UUID_LENGTH = 36;

    /** The length of names is checked by the router. */
    private static final List<Map.Entry<String, Integer>> LIMITS = List.of(
            Map.entry("ordering_key", MAX_KEY),
            Map.entry("event_name", Integer.MAX_VALUE),
            Map.entry("content_type", 255),
            Map.entry("tenant_id", Origin.MAX_ID),
            Map.entry("user_id", Origin.MAX_ID),
            Map.entry("user_roles", Origin.MAX_ROLES),
            Map.entry("correlation_id", Origin.MAX_ID),
            Map.entry("causation_id", Origin.MAX_ID),
            Map.entry("traceparent", Origin.MAX_TRACEPARENT));

    private static final Pattern TEN_DIGITS = Pattern.compile("-?[0-9]{1,10}");
    private static final Columns COLUMNS = Columns.named(OutboxMessage.FIELDS);
    private static final int ID = COLUMNS.index("id");
    private static final int VERSION = COLUMNS.index("event_version");

    private final String slot;
    private final byte[] schema;
    private final RowMapper rows;

    MessageMapper(CaptureSettings settings) {
        this.slot = settings.slot();
        this.schema = settings.tables().schema().getBytes(StandardCharsets.UTF_8);
        this.rows = new RowMapper(settings, Kind.EVENT, COLUMNS);
    }

    /** Empty if the message names another schema, and so belongs to another engine. */
    Optional<RawRecord> map(byte[] content, LogPoint at, Bytes ceTime, Bytes xid) {
        OutboxMessage message = new OutboxMessage(content);
        if (!message.mayBelongTo(schema)) {
            return Optional.empty();
        }
        Problem problem = new Problem();
        @Nullable Object[] row = message.values();
        if (!message.problem().isEmpty()) {
            problem.note("the message cannot be read: " + message.problem());
            // The dead letter carries the whole message as its payload.
            row = new Object[row.length];
            row[COLUMNS.index("payload_binary")] = content;
        }
        check(row, at, problem);
        return Optional.of(rows.map(row, problem, ceTime, xid));
    }

    /** Reports invalid values and replaces those that a record must not carry. */
    private void check(@Nullable Object[] row, LogPoint at, Problem problem) {
        if (!(row[ID] instanceof byte[] id && isUuid(id))) {
            problem.note("id is not a lower-case UUID");
            // A dead letter needs an id that is the same each time the WAL is read.
            String place = "%s %s %s".formatted(slot, at.txId(), at.lsn());
            row[ID] = UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8));
        }
        if (row[COLUMNS.index("event_name")] == null) {
            problem.note("event_name is missing");
        }
        if (row[VERSION] instanceof byte[] version && !isInteger(new String(version, StandardCharsets.UTF_8))) {
            problem.note("event_version is not an integer");
            row[VERSION] = null;
        }
        for (Map.Entry<String, Integer> limit : LIMITS) {
            int index = COLUMNS.index(limit.getKey());
            if (row[index] instanceof byte[] value) {
                row[index] = text(value, limit.getKey(), limit.getValue(), problem);
            }
        }
    }

    private static byte[] text(byte[] value, String name, int maxCharacters, Problem problem) {
        String text = new String(value, StandardCharsets.UTF_8);
        // An executor would pass the NUL to PostgreSQL, which rejects it on every attempt.
        byte[] valid = text.replace('\0', '\uFFFD').getBytes(StandardCharsets.UTF_8);
        if (!Arrays.equals(valid, value)) {
            problem.note(name + (text.indexOf('\0') >= 0 ? " holds a NUL character" : " is not UTF-8"));
        } else if (text.codePointCount(0, text.length()) > maxCharacters) {
            problem.note("%s has more than %d characters".formatted(name, maxCharacters));
        }
        return valid;
    }

    private static boolean isInteger(String text) {
        if (!TEN_DIGITS.matcher(text).matches()) {
            return false;
        }
        long number = Long.parseLong(text);
        return number == (int) number;
    }

    static boolean isUuid(byte[] id) {
        if (id.length != UUID_LENGTH) {
            return false;
        }
        for (int i = 0; i < UUID_LENGTH; i++) {
            boolean dash = i == 8 || i == 13 || i == 18 || i == 23;
            boolean hex = (id[i] >= '0' && id[i] <= '9') || (id[i] >= 'a' && id[i] <= 'f');
            if (dash ? id[i] != '-' : !hex) {
                return false;
            }
        }
        return true;
    }
}
