package io.tailrace.jackson3;

import io.tailrace.executor.handler.PayloadCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.InvalidFormatException;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;

/**
 * Deserializes JSON payloads to the Java types of their handlers with Jackson 3. In a handler jar, declare a subclass
 * that passes its mapper. Thread-safe.
 */
public class Jackson3Codec implements PayloadCodec {

    private final ObjectReader reader;
    private final @Nullable ObjectMapper writer;

    /** Sets no final field. It tells whether a payload is unreadable only because of such a field. */
    private final @Nullable ObjectReader withoutFinalFields;

    /** Uses a copy of the mapper that neither rounds nor invents values, and ignores unknown fields. */
    public Jackson3Codec(ObjectMapper mapper) {
        writer = OmittedValues.withAllValues(mapper);
        // A final field would otherwise keep what its initializer gives, such as a new id at each attempt.
        reader = readerOf(mapper.rebuild().enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS), mapper);
        withoutFinalFields = mapper.isEnabled(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                ? null
                : readerOf(mapper.rebuild(), mapper);
    }

    private static ObjectReader readerOf(MapperBuilder<?, ?> builder, ObjectMapper original) {
        if (!original.deserializationConfig().hasExplicitTimeZone()) {
            builder.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        }
        return builder.deserializerFactory(ExactNumberModifier.withOptionalNumbers(builder.deserializerFactory()))
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                .configure(JsonNodeFeature.USE_BIG_DECIMAL_FOR_FLOATS, true)
                .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false)
                .addModule(new SimpleModule("tailrace-numbers").setDeserializerModifier(new ExactNumberModifier()))
                .addModule(new SimpleModule("tailrace-fields")
                        .setDeserializerModifier(new RequiredFieldModifier(
                                original.isEnabled(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS))))
                .build()
                .reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    /** Uses the reader unchanged, without Tailrace's checks. */
    public Jackson3Codec(ObjectReader reader) {
        this.reader = reader;
        this.writer = null;
        this.withoutFinalFields = null;
    }

    @Override
    public String write(Object payload) throws IOException {
        return writer == null ? PayloadCodec.super.write(payload) : writer.writeValueAsString(payload);
    }

    @Override
    public <T> @Nullable T read(byte[] json, Class<T> type) {
        try {
            return reader.forType(type).readValue(json);
        } catch (JacksonException failure) {
            Mismatch mismatch = describe(failure);
            if (withoutFinalFields == null || mismatch.problem() == Problem.UNKNOWN_CONSTANT) {
                throw failure;
            }
            // Throws unless the cause is a final field. That one then keeps its initial value, and the others are set.
            T lenient = withoutFinalFields.forType(type).readValue(json);
            JsonNode rest = reader.readTree(json);
            return remove(rest, mismatch.path()) ? read(JsonMapper.shared().writeValueAsBytes(rest), type) : lenient;
        }
    }

    /** Removes the last member on the path. Returns false if there is none. */
    private static boolean remove(JsonNode json, List<?> path) {
        if (path.isEmpty()) {
            return false;
        }
        JsonNode next = path.getFirst() instanceof Integer index
                ? json.path(index)
                : json.path(String.valueOf(path.getFirst()));
        return remove(next, path.subList(1, path.size()))
                || (json instanceof ObjectNode object && object.remove(String.valueOf(path.getFirst())) != null);
    }

    @Override
    public boolean readsWhatItWrites() {
        return writer != null;
    }

    @Override
    public Mismatch describe(Throwable failure) {
        if (!(failure instanceof JacksonException outer)) {
            return new Mismatch(Problem.WRONG_VALUE, List.of(), null, 0, 0);
        }
        JacksonException e = outer.getCause() instanceof StreamReadException syntax ? syntax : outer;
        Problem problem = e instanceof StreamReadException ? Problem.INVALID_JSON : Problem.WRONG_VALUE;
        Class<?> expected = e instanceof MismatchedInputException input ? input.getTargetType() : null;
        // Jackson has no exception classes for the first three cases.
        String message = String.valueOf(e.getOriginalMessage());
        if (message.startsWith("Duplicate Object property")) {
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
        TokenStreamLocation location = Objects.requireNonNullElse(e.getLocation(), TokenStreamLocation.NA);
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

    private static List<Object> pathOf(JacksonException e) {
        List<Object> path = new ArrayList<>();
        if (!(e instanceof StreamReadException) && !e.getPath().isEmpty()) {
            e.getPath().forEach(step -> path.add(step.getIndex() < 0 ? step.getPropertyName() : step.getIndex()));
        } else if (e.processor() instanceof JsonParser parser) {
            for (var step = parser.streamReadContext(); step != null; step = step.getParent()) {
                if (step.hasPathSegment()) {
                    path.add(0, step.inArray() ? step.getCurrentIndex() : step.currentName());
                }
            }
        }
        return path;
    }
}
