package io.tailrace.contract.header;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Sha256;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Marks an outbox row as an event that was received from another service. The router sends such a row only to the
 * private topic of the subscriptions, so that it cannot loop.
 *
 * <p>The mark is the custom header {@value #HEADER}, with nine fields that one blank separates:
 *
 * <pre>{@code <row id> <inbound> <topic> <partition> <offset> <source> <id> <time> <cause>}</pre>
 *
 * An absent field is empty, and blanks, control characters and {@code %} are written as {@code %XX}. Readers ignore
 * further fields. A mark counts only on the row whose id it names, so a row with copied headers is an ordinary event.
 *
 * @param inbound the name of the entry under {@code inbound}
 * @param source the sender's {@code ce_source}, or else the topic; see {@link #bounded}
 * @param id the sender's id as it was written, or empty if the record had none; see {@link #bounded}
 * @param time the sender's time of the event
 * @param cause why the record is unreadable, without any of its values
 * @param isHistory whether the topic had the record before this service began to receive it; written as a tenth field
 *     {@code history}
 */
public record Received(
        UUID rowId,
        String inbound,
        String topic,
        int partition,
        long offset,
        String source,
        String id,
        Optional<Instant> time,
        Optional<String> cause,
        boolean isHistory) {

    public static final String HEADER = "tailrace.received";

    /** The custom header in which the row keeps its sender's {@link HeaderName#SECRETS}. */
    public static final String SECRETS = "tailrace.sender-secrets";

    /** The name of the row that stands for an unreadable record. It is invalid, so no release ever delivers that row. */
    public static final String UNREADABLE_NAME = "tailrace.unreadable";

    /** Keeps the mark far below the limit of a row's headers, and source and id within that of a webhook's. */
    private static final int MAX_FIELD_LENGTH = 256;

    private static final int FIELDS = 9;
    private static final String HISTORY = "history";
    private static final Pattern ESCAPE = Pattern.compile("%([0-7][0-9A-F])");

    public Received {
        source = bounded(source);
        id = bounded(id);
        cause = cause.filter(text -> !text.isEmpty())
                .map(text -> wellFormed(text.substring(0, Math.min(text.length(), MAX_FIELD_LENGTH))));
    }

    /** Creates the mark of a record that is no history. */
    public Received(
            UUID rowId,
            String inbound,
            String topic,
            int partition,
            long offset,
            String source,
            String id,
            Optional<Instant> time,
            Optional<String> cause) {
        this(rowId, inbound, topic, partition, offset, source, id, time, cause, false);
    }

    /** Returns a copy for which {@link #isHistory} is true. */
    public Received asHistory() {
        return new Received(rowId, inbound, topic, partition, offset, source, id, time, cause, true);
    }

    /** Returns a source or id as the mark keeps it. An overlong one becomes its digest, which still tells it from others. */
    public static String bounded(String text) {
        return Bytes.utf8(text).length() > MAX_FIELD_LENGTH ? "sha256:" + Sha256.hex(text) : wellFormed(text);
    }

    /** Returns the mark of a record. */
    public static Optional<Received> of(Headers headers) {
        return headers.text(HEADER).flatMap(value -> read(headers.textOrNull(HeaderName.CE_ID), value));
    }

    /** Returns the mark of a row, given the members of its column {@code headers}. */
    public static Optional<Received> of(UUID rowId, Map<String, String> headers) {
        String value = headers.get(HEADER);
        return value == null ? Optional.empty() : read(rowId.toString(), value);
    }

    /** Parses the header's value. Returns empty if it is absent or malformed, or names another row than {@code rowId}. */
    public static Optional<Received> read(@Nullable String rowId, @Nullable String value) {
        if (rowId == null || value == null) {
            return Optional.empty();
        }
        String[] fields = value.split(" ", FIELDS + 2);
        if (fields.length < FIELDS || !fields[0].equalsIgnoreCase(rowId)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new Received(
                    UUID.fromString(fields[0]),
                    unescape(fields[1]),
                    unescape(fields[2]),
                    Integer.parseInt(fields[3]),
                    Long.parseLong(fields[4]),
                    unescape(fields[5]),
                    unescape(fields[6]),
                    fields[7].isEmpty() ? Optional.empty() : Optional.of(Instant.parse(fields[7])),
                    Optional.of(unescape(fields[8])),
                    fields.length > FIELDS && fields[FIELDS].equals(HISTORY)));
        } catch (IllegalArgumentException | DateTimeException _) {
            return Optional.empty();
        }
    }

    /** Returns custom headers as handlers see them. One that inserted a row with the same id and mark would not publish it. */
    public static Map<String, String> hiddenFrom(Map<String, String> headers) {
        if (!headers.containsKey(HEADER)) {
            return headers;
        }
        Map<String, String> others = new HashMap<>(headers);
        others.remove(HEADER);
        return Map.copyOf(others);
    }

    /** Returns the value of {@link #HEADER}. */
    public String text() {
        return String.join(
                " ",
                rowId.toString(),
                escape(inbound),
                escape(topic),
                Integer.toString(partition),
                Long.toString(offset),
                escape(source),
                escape(id),
                time.map(Instant::toString).orElse(""),
                escape(cause.orElse("")) + (isHistory ? " " + HISTORY : ""));
    }

    /** Returns the ordering key that the receiver invents for a record without one. */
    public static String inventedKey(String topic, int partition) {
        return topic + "-" + partition;
    }

    /** Describes where the record was read, such as {@code shop.events.sales, partition 3, offset 17}. */
    public String position() {
        return topic + ", partition " + partition + ", offset " + offset;
    }

    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c <= ' ' || c == '%' || c == 0x7F) {
                escaped.append(String.format(Locale.ROOT, "%%%02X", (int) c));
            } else {
                escaped.append(c);
            }
        }
        return escaped.toString();
    }

    private static String unescape(String text) {
        return text.indexOf('%') < 0
                ? text
                : ESCAPE.matcher(text)
                        .replaceAll(match ->
                                Matcher.quoteReplacement(Character.toString(Integer.parseInt(match.group(1), 16))));
    }

    /** An unpaired surrogate would make the row malformed. */
    private static String wellFormed(String text) {
        return Bytes.utf8(text).utf8();
    }
}
