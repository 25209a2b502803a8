package io.tailrace.executor.inbound;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.redact.SecretPaths;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * A record in the form of CloudEvents' binary mode, whichever form its sender chose.
 *
 * @param attributes the headers that are text, under the names of the binary mode
 */
record Envelope(
        Form form,
        Map<String, String> attributes,
        @Nullable Bytes key,
        @Nullable Bytes value) {

    /** The header in which Debezium's outbox router writes an event's id. */
    static final String DEBEZIUM_ID = "id";

    private static final String CLOUD_EVENTS = "application/cloudevents";
    private static final String CLOUD_EVENTS_JSON = CLOUD_EVENTS + "+json";

    enum Form {
        TAILRACE,
        BINARY,
        STRUCTURED,
        DEBEZIUM,
        PLAIN
    }

    static Envelope of(ConsumerRecord<byte[], byte[]> record) throws UnreadableRecord {
        Map<String, String> attributes = textHeaders(record);
        Bytes key = record.key() == null ? null : Bytes.of(record.key());
        Bytes value = record.value() == null ? null : Bytes.of(record.value());
        Form form = formOf(attributes);
        return switch (form) {
            case TAILRACE, BINARY, PLAIN -> new Envelope(form, attributes, key, value);
            case STRUCTURED -> structured(attributes, key, value);
            case DEBEZIUM ->
                new Envelope(form, unquoted(attributes), key == null ? null : ConnectJson.scalar(key), value);
        };
    }

    @Nullable
    String get(HeaderName name) {
        return attributes.get(name.key());
    }

    /** Returns the epoch in which a Tailrace sender has published the event. */
    @Nullable
    Integer senderEpoch() {
        return Optional.ofNullable(get(HeaderName.SEQ))
                .flatMap(Place::parse)
                .map(Place::epoch)
                .orElse(null);
    }

    /** Whether Tailrace's router may have chosen the record's key, which is then the id, the ordering key or another header. */
    boolean hasRoutedKey() {
        return form == Form.TAILRACE && key != null && hasRoutingValue(key.utf8());
    }

    /** A version or a count equals a key such as 1 only by accident. */
    private boolean hasRoutingValue(String text) {
        return attributes.entrySet().stream()
                .anyMatch(header -> header.getValue().equals(text)
                        && !header.getKey().equals(HeaderName.CE_EVENTVERSION.key())
                        && !header.getKey().startsWith(HeaderName.DELIVERY_PREFIX));
    }

    /** Tailrace comes first, because a row's payload may itself be a structured CloudEvent. */
    private static Form formOf(Map<String, String> headers) {
        String contentType = headers.getOrDefault(HeaderName.CONTENT_TYPE.key(), "");
        if (headers.containsKey(HeaderName.SEQ.key())) {
            return Form.TAILRACE;
        } else if (contentType.regionMatches(true, 0, CLOUD_EVENTS, 0, CLOUD_EVENTS.length())) {
            return Form.STRUCTURED;
        } else if (headers.containsKey(HeaderName.CE_SPECVERSION.key())) {
            return Form.BINARY;
        }
        return headers.containsKey(DEBEZIUM_ID) ? Form.DEBEZIUM : Form.PLAIN;
    }

    private static Map<String, String> textHeaders(ConsumerRecord<byte[], byte[]> record) throws UnreadableRecord {
        Map<String, String> headers = new LinkedHashMap<>();
        for (Header header : record.headers().toArray()) {
            if (header.value() != null) {
                put(headers, header.key(), JsonSlice.utf8(header.value()));
            }
        }
        return headers;
    }

    /** A value that is no text is dropped, unless the event would then lose its id, key or tenant. */
    private static void put(Map<String, String> attributes, String name, @Nullable String text)
            throws UnreadableRecord {
        HeaderName known = HeaderName.of(name)
                .or(() -> HeaderName.of(name.toLowerCase(Locale.ROOT)))
                .orElse(null);
        if (text != null) {
            attributes.put(known == null ? name : known.key(), text);
        } else if (known != null && !known.isDelivery() && known != HeaderName.TRACEPARENT) {
            throw new UnreadableRecord(known.key() + " is not valid UTF-8");
        }
    }

    /** With {@code JsonConverter} for headers, all of them are wrapped as the id is. */
    private static Map<String, String> unquoted(Map<String, String> headers) {
        if (!ConnectJson.mayBeWrapped(Bytes.utf8(headers.getOrDefault(DEBEZIUM_ID, "")))) {
            return headers;
        }
        Map<String, String> plain = new LinkedHashMap<>();
        headers.forEach((name, text) -> {
            Bytes value = ConnectJson.scalar(Bytes.utf8(text));
            if (value != null) {
                plain.put(name, value.utf8());
            }
        });
        return plain;
    }

    private static Envelope structured(Map<String, String> attributes, @Nullable Bytes key, @Nullable Bytes value)
            throws UnreadableRecord {
        String format = String.valueOf(attributes.remove(HeaderName.CONTENT_TYPE.key()));
        if (!format.split(";", -1)[0].strip().equalsIgnoreCase(CLOUD_EVENTS_JSON)) {
            throw new UnreadableRecord(
                    "of the structured formats of CloudEvents, only " + CLOUD_EVENTS_JSON + " is read");
        }
        JsonSlice event = value == null ? null : JsonSlice.parse(value);
        if (event == null || !event.isObject()) {
            throw new UnreadableRecord("the value of a structured CloudEvent is not a JSON object");
        }
        Map<String, JsonSlice> members = event.members();
        members.values().removeIf(JsonSlice::isNull);
        JsonSlice data = members.remove("data");
        JsonSlice base64 = members.remove("data_base64");
        for (Map.Entry<String, JsonSlice> member : members.entrySet()) {
            String name = member.getKey();
            if (JsonSlice.isWellFormed(name)) {
                String header = name.equals("datacontenttype") ? HeaderName.CONTENT_TYPE.key() : "ce_" + name;
                put(attributes, header, member.getValue().text());
            }
        }
        if (data != null && base64 != null) {
            throw new UnreadableRecord("a structured CloudEvent has both data and data_base64");
        }
        String contentType = attributes.get(HeaderName.CONTENT_TYPE.key());
        Bytes payload = base64 != null ? decoded(base64) : data != null ? content(data, contentType) : null;
        return new Envelope(Form.STRUCTURED, attributes, key, payload);
    }

    /** Under a content type such as XML, the string is the document itself. */
    private static Bytes content(JsonSlice data, @Nullable String contentType) throws UnreadableRecord {
        if (contentType == null || SecretPaths.isJson(contentType) || !data.isString()) {
            return data.bytes();
        }
        String text = data.text();
        if (text == null) {
            throw new UnreadableRecord("data is not well-formed text");
        }
        return Bytes.utf8(text);
    }

    private static Bytes decoded(JsonSlice base64) throws UnreadableRecord {
        String text = base64.isString() ? base64.text() : null;
        try {
            if (text != null) {
                return Bytes.of(Base64.getDecoder().decode(text));
            }
        } catch (IllegalArgumentException quotesTheValue) {
            // Reported below.
        }
        throw new UnreadableRecord("data_base64 is not Base64");
    }
}
