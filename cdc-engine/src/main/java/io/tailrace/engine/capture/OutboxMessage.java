package io.tailrace.engine.capture;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a WAL message of the SQL function {@code emit}, in the format {@code v1 <lengths>;<values>}. Any role can
 * write such a message by hand, so invalid content never throws.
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

    private static final int MOST_FIELDS = 64;
    private static final int NULL = -1;

    private final byte[] content;
    private final @Nullable Object[] values = new Object[FIELDS.size()];
    private final String problem;
    private int position;

    OutboxMessage(byte[] content) {
        this.content = content;
        this.problem = read();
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
        return !(values[0] instanceof byte[] named) || Arrays.equals(named, schema);
    }

    private String read() {
        if (!taken('v')) {
            return "it does not begin with 'v'";
        }
        int version = number();
        if (version < 0 || !taken(' ')) {
            return "no version follows the 'v'";
        }
        int[] lengths = new int[MOST_FIELDS];
        int fields = 0;
        do {
            if (fields == MOST_FIELDS) {
                return "it lists more than " + MOST_FIELDS + " lengths";
            }
            int length = taken('-') ? NULL : number();
            if (length == NULL && content[position - 1] != '-') {
                return "length " + (fields + 1) + " is neither a number nor '-'";
            }
            lengths[fields++] = length;
        } while (taken(','));
        return taken(';') ? readValues(version, lengths, fields) : "no ';' follows the lengths";
    }

    private String readValues(int version, int[] lengths, int fields) {
        long end = position;
        for (int i = 0; i < Math.min(fields, values.length); i++) {
            end += Math.max(0, lengths[i]);
            if (lengths[i] != NULL && end <= content.length) {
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

    private boolean taken(char c) {
        if (position < content.length && content[position] == c) {
            position++;
            return true;
        }
        return false;
    }

    /** Reads a number of up to nine digits; returns -1 if there is none. */
    private int number() {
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
