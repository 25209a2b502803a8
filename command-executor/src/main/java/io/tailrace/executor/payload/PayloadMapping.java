package io.tailrace.executor.payload;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Provides the default Jackson mapper for payloads, and describes deserialization errors without exposing values.
 * Descriptions give the field and position, whereas Jackson's messages quote the value.
 */
public final class PayloadMapping {

    /** Shared by all handlers without a mapper of their own; never reconfigured. */
    public static final ObjectMapper DEFAULT = strictBuilder().build();

    /** Field names come from the payload, and map keys can have any length. */
    private static final int MAX_FIELD_NAME_LENGTH = 100;

    private PayloadMapping() {}

    /** A new builder with the default settings. */
    public static JsonMapper.Builder strictBuilder() {
        return JsonMapper.builder()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                // A tree keeps every digit of a decimal; by default it would become a double.
                .enable(JsonNodeFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                .findAndAddModules()
                .addModule(new SimpleModule("exact-numbers").setDeserializerModifier(new ExactNumberModifier()))
                .addModule(new SimpleModule("required-fields").setDeserializerModifier(new RequiredFieldModifier()));
    }

    /**
     * Describes why a payload could not be read, without any of its values.
     *
     * @param upcast whether upcasters rewrote the payload; line numbers then do not refer to the stored text
     */
    public static String describe(IOException failure, boolean upcast) {
        if (!(failure instanceof JsonProcessingException outer)) {
            return "invalid JSON (%s)".formatted(failure.getClass().getSimpleName());
        }
        JsonProcessingException mismatch = outer.getCause() instanceof JsonParseException syntax ? syntax : outer;
        boolean hasOriginalPosition = !upcast || mismatch instanceof JsonParseException;
        return describeProblem(
                mismatch, describeField(mismatch) + (hasOriginalPosition ? describePosition(mismatch) : ""));
    }

    private static String describeProblem(JsonProcessingException mismatch, String where) {
        String kind = mismatch.getClass().getSimpleName();
        // Jackson has no exception classes for these cases.
        String message = String.valueOf(mismatch.getOriginalMessage());
        if (message.startsWith("Duplicate field")) {
            return "a value is given twice" + where;
        }
        if (message.startsWith("Trailing token")) {
            return "more than one JSON value" + where;
        }
        if (mismatch instanceof PayloadMismatchException) {
            return message + where;
        }
        if (mismatch instanceof StreamConstraintsException
                || mismatch.getCause() instanceof StreamConstraintsException) {
            return "the JSON exceeds the mapper's limits of length or depth" + where;
        }
        if (mismatch instanceof InvalidDefinitionException definition) {
            return "Jackson cannot construct %s%s (%s)".formatted(definition.getType(), where, kind);
        }
        if (mismatch instanceof ValueInstantiationException instantiation) {
            return "%s rejected the value%s (%s)"
                    .formatted(instantiation.getType().getRawClass().getName(), where, kind);
        }
        if (mismatch instanceof MismatchedInputException input && input.getTargetType() != null) {
            if (message.startsWith("Cannot map `null`")) {
                return PayloadMismatchException.missingValueMessage(input.getTargetType()) + where;
            }
            return "the value does not fit %s%s (%s)"
                    .formatted(input.getTargetType().getTypeName(), where, kind);
        }
        return "%s%s (%s)"
                .formatted(
                        mismatch instanceof JsonParseException ? "invalid JSON" : "the value does not fit",
                        where,
                        kind);
    }

    private static String describeField(JsonProcessingException mismatch) {
        List<JsonMappingException.Reference> steps = new ArrayList<>();
        if (mismatch instanceof JsonMappingException mapping) {
            steps.addAll(mapping.getPath());
        } else if (mismatch.getProcessor() instanceof JsonParser parser) {
            for (JsonStreamContext location = parser.getParsingContext();
                    location != null;
                    location = location.getParent()) {
                if (location.inArray()) {
                    steps.add(0, new JsonMappingException.Reference(null, location.getCurrentIndex()));
                } else if (location.hasCurrentName()) {
                    steps.add(0, new JsonMappingException.Reference(null, location.getCurrentName()));
                }
            }
        }
        StringBuilder path = new StringBuilder();
        for (JsonMappingException.Reference step : steps) {
            String name = step.getFieldName();
            if (name == null) {
                path.append('[').append(step.getIndex()).append(']');
            } else {
                path.append(path.isEmpty() ? "" : ".")
                        .append(
                                name.length() > MAX_FIELD_NAME_LENGTH
                                        ? name.substring(0, MAX_FIELD_NAME_LENGTH) + "…"
                                        : name);
            }
        }
        return path.isEmpty() ? "" : " in field " + path;
    }

    private static String describePosition(JsonProcessingException mismatch) {
        JsonLocation location = mismatch.getLocation();
        return location == null || location.getLineNr() < 1
                ? ""
                : " at line %d, column %d".formatted(location.getLineNr(), location.getColumnNr());
    }
}
