package io.tailrace.engine.mapping;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.debezium.ColumnLayout;
import io.tailrace.engine.debezium.WalLocation;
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
 * constraints would. An invalid or refused message becomes a dead letter. One without a readable schema does so in every engine of
 * the database, with an id derived from its LSN.
 */
final class MessageMapper {

    /** In characters, like all limits in this class. */
    static final int MAX_KEY_LENGTH = 512;

    private static final int UUID_LENGTH = 36;

    private static final String UNSIGNED = "the message is not signed, so emit did not write it; to allow"
            + " pg_logical_emit_message, run tailrace db migrate --unsigned-messages accept";

    /** The length of names is checked by the router. */
    private static final List<Map.Entry<String, Integer>> MAX_LENGTHS = List.of(
            Map.entry("ordering_key", MAX_KEY_LENGTH),
            Map.entry("event_name", Integer.MAX_VALUE),
            Map.entry("content_type", 255),
            Map.entry("tenant_id", Origin.MAX_ID),
            Map.entry("user_id", Origin.MAX_ID),
            Map.entry("user_roles", Origin.MAX_ROLES),
            Map.entry("correlation_id", Origin.MAX_ID),
            Map.entry("causation_id", Origin.MAX_ID),
            Map.entry("traceparent", Origin.MAX_TRACEPARENT));

    private static final Pattern TEN_DIGITS = Pattern.compile("-?[0-9]{1,10}");
    private static final ColumnLayout COLUMNS = ColumnLayout.named(OutboxMessage.FIELDS);
    private static final int ID = COLUMNS.indexOf("id");
    private static final int VERSION = COLUMNS.indexOf("event_version");

    private final String slot;
    private final byte[] schema;
    private final TableRowMapper rowMapper;
    private final CaptureWarnings warnings;
    private final MessageSignatures signatures;

    MessageMapper(CaptureSettings settings, CaptureWarnings warnings, MessageSignatures signatures) {
        this.warnings = warnings;
        this.signatures = signatures;
        this.slot = settings.slot();
        this.schema = settings.tables().schema().getBytes(StandardCharsets.UTF_8);
        this.rowMapper = new TableRowMapper(settings, RecordKind.EVENT, COLUMNS);
    }

    /** Empty if the message names another schema, and so belongs to another engine. */
    Optional<CapturedRecord> map(byte[] content, WalLocation location, Bytes ceTime, Bytes xid) {
        OutboxMessage message = new OutboxMessage(content);
        if (!message.mayBelongTo(schema)) {
            return Optional.empty();
        }
        RowValidation problem = new RowValidation();
        var row = message.values();
        boolean admitted = signatures.admits(ChangeMapper.OUTBOX_PREFIX, content, location);
        if (admitted) {
            warnings.checkMode(OutboxMode.MESSAGE);
        }
        if (!admitted || !message.problem().isEmpty()) {
            problem.addError(
                    message.problem().isEmpty() ? UNSIGNED : "the message cannot be read: " + message.problem());
            // The dead letter carries the whole message as its payload. Without its id and key, it affects no other
            // event.
            row = new Object[row.length];
            row[COLUMNS.indexOf("payload_binary")] = content;
        }
        validate(row, location, problem);
        return Optional.of(rowMapper.map(row, problem, ceTime, xid));
    }

    /** Reports invalid values and replaces those that a record must not carry. */
    private void validate(@Nullable Object[] row, WalLocation location, RowValidation problem) {
        if (!(row[ID] instanceof byte[] id && isUuid(id))) {
            problem.addError("id is not a lower-case UUID");
            // A dead letter needs an id that is the same each time the WAL is read.
            String idSeed = "%s %s %s".formatted(slot, location.txId(), location.lsn());
            row[ID] = UUID.nameUUIDFromBytes(idSeed.getBytes(StandardCharsets.UTF_8));
        }
        if (row[COLUMNS.indexOf("event_name")] == null) {
            problem.addError("event_name is missing");
        }
        if (row[VERSION] instanceof byte[] version && !isInteger(new String(version, StandardCharsets.UTF_8))) {
            problem.addError("event_version is not an integer");
            row[VERSION] = null;
        }
        for (Map.Entry<String, Integer> limit : MAX_LENGTHS) {
            int index = COLUMNS.indexOf(limit.getKey());
            if (row[index] instanceof byte[] value) {
                row[index] = sanitizeText(value, limit.getKey(), limit.getValue(), problem);
            }
        }
    }

    private static byte[] sanitizeText(byte[] value, String name, int maxCharacters, RowValidation problem) {
        String text = new String(value, StandardCharsets.UTF_8);
        // An executor would pass the NUL to PostgreSQL, which rejects it on every attempt.
        byte[] valid = text.replace('\0', '\uFFFD').getBytes(StandardCharsets.UTF_8);
        if (!Arrays.equals(valid, value)) {
            problem.addError(name + (text.indexOf('\0') >= 0 ? " holds a NUL character" : " is not UTF-8"));
        } else if (text.codePointCount(0, text.length()) > maxCharacters) {
            problem.addError("%s has more than %d characters".formatted(name, maxCharacters));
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
