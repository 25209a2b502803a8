package io.tailrace.postgres.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The JSON object in which the engine stores its position in the positions topic. The engine converts it to and from
 * its {@code WalPosition}, which explains the fields. The operations read single fields. Not thread-safe.
 *
 * <p>Engines of different releases take over from each other, so an unknown field is ignored, and an absent one reads as
 * zero or as the empty text.
 */
public final class PositionJson {

    /** The fields, with the keys under which they are stored. */
    public enum Field {
        SYSTEM_ID("systemId"),
        TIMELINE("timeline"),
        SLOT("slot"),
        EPOCH("epoch"),
        COMMIT_LSN("lsnCommit"),
        TX_ID("txId"),
        LSN("lsn"),
        INDEX("index"),
        PUBLICATION_ID("publicationId"),
        RAW_EVENTS_ID("rawEventsId"),
        RAW_COMMANDS_ID("rawCommandsId"),
        PUBLICATION_VERSION("publicationVersion"),
        REFUSAL("refusal"),
        ROWS_LSN("lsnRows"),
        READ_UP_TO_MS("readUpToMs"),
        OPEN_SINCE_MS("openSinceMs"),
        LAST_COMMIT_MICROS("lastCommitMicros"),
        SERVER_START_MICROS("serverStartMicros"),
        UNREADABLE_UP_TO("unreadableUpTo"),
        /** The only field that holds an object, with {@link #TX_ID}, {@link #LSN} and {@link #INDEX}. */
        BEFORE_FAILOVER("beforeFailover");

        private final String key;

        Field(String key) {
            this.key = key;
        }

        public String key() {
            return key;
        }
    }

    private static final JsonFactory JSON = new JsonFactory();

    private static final Map<String, Field> BY_KEY =
            Stream.of(Field.values()).collect(Collectors.toMap(Field::key, each -> each));

    /** In the order of writing. A value is a String, a Long or a PositionJson. */
    private final Map<Field, Object> values = new LinkedHashMap<>();

    /**
     * Reads a stored position.
     *
     * @throws IllegalArgumentException if the text is not JSON, or lacks one of the required fields
     */
    public static PositionJson parse(String text, Field... required) {
        PositionJson json;
        try (JsonParser parser = JSON.createParser(text)) {
            json = parser.nextToken() == JsonToken.START_OBJECT ? read(parser) : new PositionJson();
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    invalid(text) + "; expected the JSON object that the engine stores in Kafka", e);
        }
        for (Field field : required) {
            if (!json.values.containsKey(field)) {
                throw new IllegalArgumentException(invalid(text) + ": missing field " + field.key);
            }
        }
        return json;
    }

    private static String invalid(String text) {
        return "'" + text + "' is not a valid record of how far the engine has read the WAL";
    }

    /** Returns the end of the last commit that is in Kafka; empty if the text is damaged. */
    public static OptionalLong findCommitLsn(String text) {
        return find(text, Field.COMMIT_LSN, PositionJson::lsn);
    }

    /** Returns the commit time of the last transaction that was read; empty if it is unknown or the text is damaged. */
    public static OptionalLong findReadUpToMs(String text) {
        return find(text, Field.READ_UP_TO_MS, PositionJson::number);
    }

    private static OptionalLong find(String text, Field field, ToLongBiFunction<PositionJson, Field> getter) {
        try {
            PositionJson json = parse(text);
            return json.values.containsKey(field)
                    ? OptionalLong.of(getter.applyAsLong(json, field))
                    : OptionalLong.empty();
        } catch (IllegalArgumentException damaged) {
            return OptionalLong.empty();
        }
    }

    public String text(Field field) {
        return values.getOrDefault(field, "").toString();
    }

    /** @throws IllegalArgumentException if the field holds no whole number */
    public long number(Field field) {
        return values.containsKey(field) ? Long.parseLong(text(field)) : 0;
    }

    /** @throws IllegalArgumentException if the field holds no LSN */
    public long lsn(Field field) {
        return values.containsKey(field) ? Lsn.parse(text(field)) : 0;
    }

    public PositionJson object(Field field) {
        return values.get(field) instanceof PositionJson object ? object : new PositionJson();
    }

    public PositionJson put(Field field, String text) {
        values.put(field, Objects.requireNonNull(text));
        return this;
    }

    public PositionJson put(Field field, long number) {
        values.put(field, number);
        return this;
    }

    public PositionJson put(Field field, PositionJson object) {
        values.put(field, object);
        return this;
    }

    /** Writes an LSN in PostgreSQL's text format. */
    public PositionJson putLsn(Field field, long lsn) {
        return put(field, Lsn.format(lsn));
    }

    /** Returns the JSON text, with the fields in the order in which they were put. */
    @Override
    public String toString() {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(text)) {
            write(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private void write(JsonGenerator out) throws IOException {
        out.writeStartObject();
        for (Map.Entry<Field, Object> entry : values.entrySet()) {
            out.writeFieldName(entry.getKey().key);
            if (entry.getValue() instanceof PositionJson object) {
                object.write(out);
            } else if (entry.getValue() instanceof Long number) {
                out.writeNumber(number.longValue());
            } else {
                out.writeString(entry.getValue().toString());
            }
        }
        out.writeEndObject();
    }

    private static PositionJson read(JsonParser parser) throws IOException {
        PositionJson json = new PositionJson();
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            Field field = BY_KEY.get(parser.currentName());
            JsonToken token = parser.nextToken();
            if (field == Field.BEFORE_FAILOVER && token == JsonToken.START_OBJECT) {
                json.put(field, read(parser));
            } else if (field == null || !token.isScalarValue() || token == JsonToken.VALUE_NULL) {
                parser.skipChildren();
            } else if (token == JsonToken.VALUE_NUMBER_INT) {
                json.put(field, parser.getLongValue());
            } else {
                json.put(field, parser.getText());
            }
        }
        return json;
    }
}
