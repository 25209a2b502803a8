package io.tailrace.formats.schema;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * Parses JSON (RFC 8259) within the {@link Limits}, and refuses what parsers read differently: a duplicate field,
 * trailing text, malformed UTF-8 and half a surrogate pair. An instance reads one document.
 *
 * <p>A number without fraction and exponent becomes an int, long or {@code BigInteger} node. Any other becomes a {@code
 * BigDecimal} node with the scale that was written.
 */
public final class StrictJson {

    /** Field names are not cached, because they can be data. This class checks the limits itself, to name them. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNestingDepth(Limits.DEPTH + 1)
                    .build())
            .build();

    private static final String VALID_JSON = "valid JSON";

    private static final String SHORT_NUMBERS = "numbers of at most " + Limits.DIGITS + " digits";

    private final JsonParser parser;
    private final boolean hasUnicodeEscapes;
    private int values;

    private StrictJson(JsonParser parser, boolean hasUnicodeEscapes) {
        this.parser = parser;
        this.hasUnicodeEscapes = hasUnicodeEscapes;
    }

    /** A text is not JSON, or exceeds a limit. The exception contains nothing of the text. */
    public static final class MalformedException extends Exception {
        private static final long serialVersionUID = 1L;

        private final String expected;

        MalformedException(String expected) {
            this(expected, "");
        }

        MalformedException(String expected, String place) {
            super("expected " + expected + place, null, false, false);
            this.expected = expected;
        }

        /** Leaves out the line and column, so that equal faults of different rows are equal. */
        public Violation violation() {
            return new Violation(Violation.ROOT, expected);
        }
    }

    /** Parses a payload. */
    public static JsonNode parse(Bytes json) throws MalformedException {
        if (json.length() > Limits.PAYLOAD_BYTES) {
            throw new MalformedException("a payload of at most " + (Limits.PAYLOAD_BYTES >> 20) + " MiB");
        }
        String text = json.utf8();
        if (text.indexOf('\uFFFD') >= 0 && !Bytes.utf8(text).equals(json)) {
            throw new MalformedException("JSON in UTF-8");
        }
        return parse(text);
    }

    /** Parses a schema. A problem names the file, the line and the column. */
    public static JsonNode parseSchema(String file, String text) throws InvalidContractException {
        try {
            return parse(text);
        } catch (MalformedException e) {
            throw new InvalidContractException(file + ": " + e.getMessage());
        }
    }

    private static JsonNode parse(String text) throws MalformedException {
        try (JsonParser parser = FACTORY.createParser(text)) {
            return new StrictJson(parser, text.contains("\\u")).readDocument();
        } catch (IOException _) {
            throw new MalformedException(VALID_JSON);
        }
    }

    private JsonNode readDocument() throws MalformedException {
        try {
            JsonNode tree = readValue(parser.nextToken(), 0);
            if (parser.nextToken() != null) {
                throw malformed("nothing after the JSON value");
            }
            return tree;
        } catch (IOException _) {
            // Jackson's message quotes the text.
            throw malformed(VALID_JSON, parser.currentLocation());
        }
    }

    private JsonNode readValue(@Nullable JsonToken token, int depth) throws IOException, MalformedException {
        if (token == null) {
            throw new MalformedException(VALID_JSON);
        }
        if (++values > Limits.VALUES) {
            throw new MalformedException("at most " + Limits.VALUES + " values");
        }
        if (token.isStructStart() && depth == Limits.DEPTH) {
            throw malformed("at most " + Limits.DEPTH + " levels of nesting");
        }
        return switch (token) {
            case START_OBJECT -> readObject(depth + 1);
            case START_ARRAY -> readArray(depth + 1);
            case VALUE_STRING -> TextNode.valueOf(requireWholeCharacters(parser.getText()));
            case VALUE_NUMBER_INT -> readInteger();
            case VALUE_NUMBER_FLOAT -> readDecimal();
            case VALUE_TRUE -> BooleanNode.TRUE;
            case VALUE_FALSE -> BooleanNode.FALSE;
            case VALUE_NULL -> NullNode.instance;
            default -> throw malformed(VALID_JSON);
        };
    }

    private JsonNode readObject(int depth) throws IOException, MalformedException {
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            if (object.has(requireWholeCharacters(name))) {
                throw malformed("each field of an object only once");
            }
            object.set(name, readValue(parser.nextToken(), depth));
        }
        return object;
    }

    private JsonNode readArray(int depth) throws IOException, MalformedException {
        ArrayNode array = JsonNodeFactory.instance.arrayNode();
        for (JsonToken token = parser.nextToken(); token != JsonToken.END_ARRAY; token = parser.nextToken()) {
            array.add(readValue(token, depth));
        }
        return array;
    }

    private JsonNode readInteger() throws IOException, MalformedException {
        int length = parser.getTextLength();
        if (length > Limits.DIGITS && length - (parser.getText().startsWith("-") ? 1 : 0) > Limits.DIGITS) {
            throw malformed(SHORT_NUMBERS);
        }
        return switch (parser.getNumberType()) {
            case INT -> IntNode.valueOf(parser.getIntValue());
            case LONG -> LongNode.valueOf(parser.getLongValue());
            default -> BigIntegerNode.valueOf(parser.getBigIntegerValue());
        };
    }

    private JsonNode readDecimal() throws IOException, MalformedException {
        BigDecimal number = Numbers.parse(parser.getText());
        if (number == null) {
            throw malformed(SHORT_NUMBERS);
        }
        return DecimalNode.valueOf(number);
    }

    /** UTF-8 cannot hold half a surrogate pair, so an encoder would replace it with a question mark. */
    private String requireWholeCharacters(String text) throws MalformedException {
        for (int i = 0; hasUnicodeEscapes && i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i)) && !Character.isSupplementaryCodePoint(text.codePointAt(i++))) {
                throw malformed("text without half a surrogate pair");
            }
        }
        return text;
    }

    private MalformedException malformed(String expected) {
        return malformed(expected, parser.currentTokenLocation());
    }

    private static MalformedException malformed(String expected, JsonLocation place) {
        return new MalformedException(
                expected, " at line %d, column %d".formatted(place.getLineNr(), place.getColumnNr()));
    }
}
