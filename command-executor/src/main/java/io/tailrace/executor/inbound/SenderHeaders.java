package io.tailrace.executor.inbound;

import io.tailrace.contract.UserRoles;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** Reads the ways in which other libraries spell headers, and chooses the headers that a handler gets. */
final class SenderHeaders {

    /** The prefix of the headers that Tailrace keeps among an application's own, such as the mark. */
    private static final String OWN_PREFIX = "tailrace.";

    /** Spring Kafka lists in this header the headers that it may have written as JSON. */
    private static final String SPRING_TYPES = "spring_json_header_types";

    /** CloudEvents' prefix for HTTP, which some senders write to Kafka too. */
    private static final String HTTP_PREFIX = "ce-";

    private SenderHeaders() {}

    /** Returns the envelope with binary headers in hexadecimal, without JSON's quotes, and with {@code ce_} for {@code ce-}. */
    static Envelope normalized(Envelope written, ConsumerRecord<byte[], byte[]> record) {
        Map<String, String> headers = new LinkedHashMap<>(written.attributes());
        for (Header header : record.headers()) {
            if (header.value() != null
                    && isBinary(header.value())
                    && !HeaderName.isReserved(header.key())
                    && header.equals(record.headers().lastHeader(header.key()))) {
                headers.put(header.key(), hex(header.value()));
            }
        }
        // The quotes in a Tailrace sender's headers are its application's.
        if (written.form() != Envelope.Form.TAILRACE) {
            quoted(headers).forEach(name -> headers.computeIfPresent(name, (_, text) -> unquoted(text)));
        }
        if (headers.containsKey(HTTP_PREFIX + "id") && written.get(HeaderName.CE_ID) == null) {
            new LinkedHashMap<>(headers).forEach((name, text) -> {
                if (name.startsWith(HTTP_PREFIX)) {
                    headers.putIfAbsent("ce_" + name.substring(HTTP_PREFIX.length()), text);
                }
            });
        }
        return new Envelope(written.form(), headers, written.key(), written.value());
    }

    /** Returns the headers of which the record itself says that they are JSON. */
    private static Set<String> quoted(Map<String, String> headers) {
        if (headers.getOrDefault(HeaderName.CE_SPECVERSION.key(), "").startsWith("\"")) {
            return Set.copyOf(headers.keySet());
        }
        String types = headers.get(SPRING_TYPES);
        JsonSlice listed = types == null ? null : JsonSlice.parse(Bytes.utf8(types));
        return listed == null ? Set.of() : listed.members().keySet();
    }

    private static String unquoted(String text) {
        JsonSlice json = text.startsWith("\"") ? JsonSlice.parse(Bytes.utf8(text)) : null;
        return Objects.requireNonNullElse(json == null ? null : json.text(), text);
    }

    /** A small binary number is valid UTF-8 by accident, but begins with a zero byte. */
    private static boolean isBinary(byte[] value) {
        boolean hasNumberSize =
                value.length == Short.BYTES || value.length == Integer.BYTES || value.length == Long.BYTES;
        return (hasNumberSize && value[0] == 0) || JsonSlice.utf8(value) == null;
    }

    static String hex(byte[] value) {
        return "0x" + HexFormat.of().formatHex(value);
    }

    /** Returns the headers for the row's column, in a map that the caller may change. */
    static Map<String, String> custom(RecordFields fields, boolean trustRoles, SecretPaths own) {
        Envelope envelope = fields.envelope();
        SecretPaths senders = SecretPaths.ofHeader(envelope.get(HeaderName.SECRETS));
        SecretPaths secrets = own.merge(senders);
        Map<String, String> custom = new LinkedHashMap<>();
        envelope.attributes().forEach((name, value) -> {
            boolean isDropped = name.isEmpty()
                    || HeaderName.isReserved(name)
                    || name.regionMatches(true, 0, OWN_PREFIX, 0, OWN_PREFIX.length())
                    || isCopyOfSecret(name, envelope, secrets)
                    || (!trustRoles && name.equalsIgnoreCase(UserRoles.HEADER))
                    || (envelope.form() == Envelope.Form.DEBEZIUM && name.equals(Envelope.DEBEZIUM_ID));
            if (!isDropped) {
                custom.put(name, value);
            }
        });
        addEarlierValues(fields.record(), secrets, custom);
        Optional.ofNullable(envelope.get(HeaderName.LATE)).ifPresent(late -> custom.put(ReceivedRow.SENDER_LATE, late));
        Optional.ofNullable(envelope.get(HeaderName.REPLAY_ID))
                .ifPresent(id -> custom.put(ReceivedRow.SENDER_REPLAY_ID, id));
        if (!senders.isEmpty()) {
            custom.put(Received.SECRETS, senders.toHeader());
        }
        return custom;
    }

    /** Redaction goes by name, and would miss the {@code ce_} copy of a secret {@code ce-} header. */
    private static boolean isCopyOfSecret(String name, Envelope envelope, SecretPaths secrets) {
        if (!name.startsWith("ce_")) {
            return false;
        }
        String original = HTTP_PREFIX + name.substring(HTTP_PREFIX.length());
        return envelope.attributes().containsKey(original)
                && secrets.isSecretHeader(original)
                && !secrets.isSecretHeader(name);
    }

    /** Numbers the earlier values of a repeated header. Those of a secret are left out, because redaction goes by name. */
    private static void addEarlierValues(
            ConsumerRecord<byte[], byte[]> record, SecretPaths secrets, Map<String, String> custom) {
        Map<String, byte[]> last = new HashMap<>();
        Map<String, Integer> counts = new HashMap<>();
        for (Header header : record.headers()) {
            String name = header.key();
            byte[] earlier = header.value() != null && custom.containsKey(name) ? last.put(name, header.value()) : null;
            if (earlier != null && !secrets.isSecretHeader(name)) {
                custom.putIfAbsent(
                        name + "#" + counts.merge(name, 1, Integer::sum),
                        isBinary(earlier) ? hex(earlier) : Bytes.of(earlier).utf8());
            }
        }
    }
}
