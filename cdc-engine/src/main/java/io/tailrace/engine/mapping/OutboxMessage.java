package io.tailrace.engine.mapping;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses an event that the SQL function {@code emit} wrote as a WAL message, in the format {@code v1
 * <lengths>;<values>}. Any role can write such a message by hand, so invalid content never throws.
 */
final class OutboxMessage {

    /** The fields of version 1, in order. The schema is the first field in every version. */
    static final List<String> FIELDS = List.of(
            "schema",
            "id",
            "event_name",
            "event_version",
            "ordering_key",
            "content_type",
            "headers",
            "tenant_id",
            "user_id",
            "user_roles",
            "correlation_id",
            "causation_id",
            "traceparent",
            "payload",
            "payload_binary");

    private static final int MAX_FIELDS = 64;
    private static final int NULL_LENGTH = -1;

    private final byte[] content;
    private final @Nullable Object[] values = new Object[FIELDS.size()];
    private final String problem;
    private int position;

    OutboxMessage(byte[] content) {
        this.content = content;
        this.problem = parse();
    }

    /** Why the message cannot be read; empty if it can. */
    String problem() {
        return problem;
    }

    /** A byte array or null for each field. */
    @Nullable
    Object[] values() {
        return values;
    }

    /** Whether the message names this schema or has no readable schema. */
    boolean mayBelongTo(byte[] schema) {
        return !(values[0] instanceof byte[] messageSchema) || Arrays.equals(messageSchema, schema);
    }

    private String parse() {
        if (!consume('v')) {
            return "it does not begin with 'v'";
        }
        int version = readNumber();
        if (version < 0 || !consume(' ')) {
            return "no version follows the 'v'";
        }
        int[] lengths = new int[MAX_FIELDS];
        int fields = 0;
        do {
            if (fields == MAX_FIELDS) {
                return "it lists more than " + MAX_FIELDS + " lengths";
            }
            int length = consume('-') ? NULL_LENGTH : readNumber();
            if (length == NULL_LENGTH && content[position - 1] != '-') {
                return "length " + (fields + 1) + " is neither a number nor '-'";
            }
            lengths[fields++] = length;
        } while (consume(','));
        return consume(';') ? readValues(version, lengths, fields) : "no ';' follows the lengths";
    }

    private String readValues(int version, int[] lengths, int fields) {
        long end = position;
        for (int i = 0; i < Math.min(fields, values.length); i++) {
            end += Math.max(0, lengths[i]);
            if (lengths[i] != NULL_LENGTH && end <= content.length) {
                values[i] = Arrays.copyOfRange(content, (int) end - lengths[i], (int) end);
            }
        }
        if (version != 1) {
            return "it has version %d, this release reads 1".formatted(version);
        }
        if (values[0] == null) {
            return "it names no schema";
        }
        if (fields != values.length) {
            return "it lists %d lengths, not %d".formatted(fields, values.length);
        }
        return end == content.length
                ? ""
                : "its lengths add up to %d bytes, but its size is %d".formatted(end, content.length);
    }

    private boolean consume(char c) {
        if (position < content.length && content[position] == c) {
            position++;
            return true;
        }
        return false;
    }

    /** Reads a number of up to nine digits; returns -1 if there is none. */
    private int readNumber() {
        int start = position;
        int number = 0;
        while (position < content.length && position - start < 9 && isDigit(content[position])) {
            number = number * 10 + content[position++] - '0';
        }
        return position == start ? -1 : number;
    }

    private static boolean isDigit(byte c) {
        return c >= '0' && c <= '9';
    }
}
