package io.tailrace.executor.payload;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.InvalidFormatException;
import com.fasterxml.jackson.databind.exc.InvalidTypeIdException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.tailrace.executor.handler.PayloadCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads payloads with Jackson 2. In a handler jar, declare a subclass that passes its mapper. Thread-safe. */
public class Jackson2Codec implements PayloadCodec {

    private final ObjectReader reader;
    private final @Nullable ObjectMapper writer;

    /** Uses a copy of the mapper that neither rounds nor invents values, and ignores unknown fields. */
    public Jackson2Codec(ObjectMapper mapper) {
        writer = OmittedValues.withAllValues(mapper);
        ObjectMapper copy = mapper.copy();
        if (!mapper.getDeserializationConfig().hasExplicitTimeZone()) {
            copy.disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        }
        reader = copy.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
                .configure(JsonNodeFeature.USE_BIG_DECIMAL_FOR_FLOATS, true)
                .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false)
                .registerModule(new SimpleModule("tailrace-numbers").setDeserializerModifier(new ExactNumberModifier()))
                .registerModule(
                        new SimpleModule("tailrace-fields").setDeserializerModifier(new RequiredFieldModifier()))
                // On the mapper, this would break deserializers that read a nested value through the parser.
                .reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    /** Uses the reader unchanged, without Tailrace's checks. */
    public Jackson2Codec(ObjectReader reader) {
        this.reader = reader;
        this.writer = null;
    }

    @Override
    public String write(Object payload) throws IOException {
        return writer == null ? PayloadCodec.super.write(payload) : writer.writeValueAsString(payload);
    }

    @Override
    public <T> @Nullable T read(byte[] json, Class<T> type) throws IOException {
        return reader.forType(type).readValue(json);
    }

    @Override
    public boolean readsWhatItWrites() {
        return writer != null;
    }

    @Override
    public Mismatch describe(Throwable failure) {
        if (!(failure instanceof JsonProcessingException outer)) {
            return new Mismatch(Problem.WRONG_VALUE, List.of(), null, 0, 0);
        }
        JsonProcessingException e = outer.getCause() instanceof JsonParseException syntax ? syntax : outer;
        Problem problem = e instanceof JsonParseException ? Problem.INVALID_JSON : Problem.WRONG_VALUE;
        Class<?> expected = e instanceof MismatchedInputException input ? input.getTargetType() : null;
        // Jackson has no exception classes for the first three cases.
        String message = String.valueOf(e.getOriginalMessage());
        if (message.startsWith("Duplicate field")) {
            problem = Problem.DUPLICATE_FIELD;
        } else if (message.startsWith("Trailing token")) {
            problem = Problem.TRAILING_VALUE;
        } else if (message.startsWith("Cannot map `null`")) {
            problem = Problem.MISSING_VALUE;
        } else if (e instanceof PayloadMismatchException) {
            problem = Problem.valueOf(message);
        } else if (e instanceof StreamConstraintsException || e.getCause() instanceof StreamConstraintsException) {
            problem = Problem.TOO_LARGE;
        } else if (e instanceof InvalidDefinitionException definition && definition.getType() != null) {
            problem = Problem.UNSUPPORTED_TYPE;
            expected = definition.getType().getRawClass();
        } else if (isUnknownConstant(e)) {
            problem = Problem.UNKNOWN_CONSTANT;
            expected = e instanceof InvalidTypeIdException subtype
                    ? subtype.getBaseType().getRawClass()
                    : expected;
        } else if (e instanceof ValueInstantiationException instantiation) {
            expected = instantiation.getType().getRawClass();
            problem = expected.isEnum() ? Problem.UNKNOWN_CONSTANT : Problem.REJECTED_BY_CONSTRUCTOR;
        }
        JsonLocation location = Objects.requireNonNullElse(e.getLocation(), JsonLocation.NA);
        return new Mismatch(problem, pathOf(e), expected, location.getLineNr(), location.getColumnNr());
    }

    private static boolean isUnknownConstant(Exception e) {
        if (e instanceof InvalidFormatException format && format.getValue() instanceof String name) {
            return format.getTargetType() != null
                    && format.getTargetType().isEnum()
                    && name.chars().anyMatch(Character::isLetter);
        }
        return e instanceof InvalidTypeIdException subtype && subtype.getTypeId() != null;
    }

    private static List<Object> pathOf(JsonProcessingException e) {
        List<Object> path = new ArrayList<>();
        if (e instanceof JsonMappingException mapping) {
            mapping.getPath().forEach(step -> path.add(step.getIndex() < 0 ? step.getFieldName() : step.getIndex()));
        } else if (e.getProcessor() instanceof JsonParser parser) {
            for (var step = parser.getParsingContext(); step != null; step = step.getParent()) {
                if (step.hasPathSegment()) {
                    path.add(0, step.inArray() ? step.getCurrentIndex() : step.getCurrentName());
                }
            }
        }
        return path;
    }

    /** Thrown by Tailrace's own checks. The original message is the name of the {@link Problem}. */
    static final class PayloadMismatchException extends MismatchedInputException {

        private static final long serialVersionUID = 1L;

        PayloadMismatchException(JsonParser parser, Problem problem, Class<?> expected) {
            super(parser, problem.name(), expected);
        }
    }
}
