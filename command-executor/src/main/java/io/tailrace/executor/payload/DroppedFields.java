package io.tailrace.executor.payload;

import static io.tailrace.executor.payload.ExpectedFields.plain;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.NullNode;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadUnreadable;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a field whose value is in a payload's JSON, but not in the object that is read from that JSON. That object is written
 * again, and the two texts are compared. A difference counts only if the stored value has no influence on what is read, because
 * a deserializer or constructor may convert a value on purpose. One instance serves one payload.
 */
final class DroppedFields {

    /** The step of a path to each value of a map. An array takes no step, because a set may come back in another order. */
    private static final String ANY_KEY = "*";

    private final Object payload;
    private final PayloadCodec codec;
    private final JsonNode stored;
    private final JsonNode arrived;
    private final Set<List<String>> checked = new HashSet<>();

    private DroppedFields(Object payload, PayloadCodec codec, String stored, String arrived) throws IOException {
        this.payload = payload;
        this.codec = codec;
        this.stored = Payloads.JSON.readTree(stored);
        this.arrived = Payloads.JSON.readTree(arrived);
    }

    /** Returns the name of the first such field, with its class. */
    static Optional<String> find(Object payload, String json, Object read, PayloadCodec codec) {
        if (ExpectedFields.of(payload.getClass()).equalsComparesAll() && payload.equals(read)) {
            return Optional.empty();
        }
        try {
            String arrived = codec.write(read);
            if (json.equals(arrived) || digest(json) == digest(arrived)) {
                return Optional.empty();
            }
            DroppedFields search = new DroppedFields(payload, codec, json, arrived);
            return Optional.ofNullable(search.visit(payload, search.stored, List.of()))
                    .map(field -> field.getDeclaringClass().getName() + "." + field.getName());
        } catch (IOException | IllegalAccessException | RuntimeException _) {
            // A codec need not be able to write, and then nothing is known.
            return Optional.empty();
        }
    }

    /** Ignores the order of members and elements, which spares a payload with a set the search. */
    private static long digest(String json) throws IOException {
        try (JsonParser parser = Payloads.JSON.createParser(json)) {
            parser.nextToken();
            return digest(parser);
        }
    }

    private static long digest(JsonParser json) throws IOException {
        JsonToken first = json.currentToken();
        long sum = switch (first) {
            case START_ARRAY, START_OBJECT -> 0;
            // A decimal in a map comes back as a double.
            case VALUE_NUMBER_FLOAT -> Double.doubleToLongBits(json.getDoubleValue());
            default -> json.getText().hashCode();
        };
        while (first.isStructStart() && !json.nextToken().isStructEnd()) {
            sum += digest(json);
        }
        if (first == JsonToken.FIELD_NAME) {
            json.nextToken();
            sum = digest(json) * (2 * sum + 1);
        }
        return new SplittableRandom(sum + first.id()).nextLong();
    }

    private @Nullable Field visit(@Nullable Object value, JsonNode json, List<String> path)
            throws IOException, IllegalAccessException {
        Object plain = value instanceof Optional<?> optional ? optional.orElse(null) : value;
        Field dropped = null;
        if ((plain instanceof Object[] array ? Arrays.asList(array) : plain) instanceof Collection<?> elements) {
            Iterator<?> each = elements.iterator();
            for (int i = 0; dropped == null && each.hasNext(); i++) {
                dropped = visit(each.next(), json.path(i), path);
            }
        } else if (plain instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                JsonNode part = json.path(String.valueOf(entry.getKey()));
                dropped = dropped == null ? visit(entry.getValue(), part, below(path, ANY_KEY)) : dropped;
            }
        } else if (plain != null) {
            for (Map.Entry<String, JsonNode> part : json.properties()) {
                Field field = ExpectedFields.of(plain.getClass()).byName().get(plain(part.getKey()));
                if (field != null && dropped == null) {
                    List<String> own = below(path, plain(part.getKey()));
                    dropped = checked.add(own) && isLost(own) ? field : visit(field.get(plain), part.getValue(), own);
                }
            }
        }
        return dropped;
    }

    private boolean isLost(List<String> path) throws IOException {
        Set<JsonNode> before = valuesAt(stored, path);
        Set<JsonNode> after = valuesAt(arrived, path);
        // An object that has arrived is searched field by field.
        if (after.containsAll(before) || (hasContent(after) && before.stream().anyMatch(JsonNode::isObject))) {
            return false;
        }
        if (!hasContent(before) || hasContent(after)) {
            // Another codec has its own rules. A serializer may write another text each time, as one that encrypts
            // does.
            boolean isReplaced = codec.readsWhatItWrites()
                    && before.equals(valuesAt(Payloads.JSON.readTree(codec.write(payload)), path));
            if (!isReplaced) {
                return false;
            }
            // An initializer makes a new id or time for each object.
            if (!readsAs(stored, path, after)) {
                return true;
            }
        }
        JsonNode altered = stored.deepCopy();
        membersAt(altered, path)
                .filter(member -> !withoutArrays(member.getValue()).allMatch(after::contains))
                .forEach(member -> member.setValue(otherThan(member.getValue())));
        return readsAs(altered, path, after);
    }

    private boolean readsAs(JsonNode json, List<String> path, Set<JsonNode> expected) {
        try {
            Object read = Payloads.read(Payloads.JSON.writeValueAsBytes(json), List.of(), codec, payload.getClass());
            return valuesAt(Payloads.JSON.readTree(codec.write(read)), path).equals(expected);
        } catch (PayloadUnreadable | IOException | RuntimeException _) {
            return false;
        }
    }

    /** A primitive cannot be null. */
    private static JsonNode otherThan(JsonNode value) {
        return value.isBoolean()
                ? BooleanNode.valueOf(!value.asBoolean())
                : value.isNumber() ? IntNode.valueOf(value.asInt() == 1 ? 2 : 1) : NullNode.getInstance();
    }

    /** Leaves out null and blank texts, which a mapper may be told to replace. */
    private static Set<JsonNode> valuesAt(JsonNode root, List<String> path) {
        return membersAt(root, path)
                .flatMap(member -> withoutArrays(member.getValue()))
                .filter(value ->
                        !value.isNull() && !(value.isTextual() && value.asText().isBlank()))
                .collect(Collectors.toSet());
    }

    private static Stream<Map.Entry<String, JsonNode>> membersAt(JsonNode root, List<String> path) {
        Stream<JsonNode> owners = path.size() == 1
                ? Stream.of(root)
                : membersAt(root, path.subList(0, path.size() - 1)).map(Map.Entry::getValue);
        return owners.flatMap(DroppedFields::withoutArrays)
                .flatMap(JsonNode::propertyStream)
                .filter(member ->
                        path.getLast().equals(ANY_KEY) || path.getLast().equals(plain(member.getKey())));
    }

    private static Stream<JsonNode> withoutArrays(JsonNode json) {
        return json.isArray() ? json.valueStream().flatMap(DroppedFields::withoutArrays) : Stream.of(json);
    }

    /** Whether any value differs from that of a Java field which nothing has assigned. */
    private static boolean hasContent(Set<JsonNode> values) {
        return values.stream().anyMatch(value -> value.isTextual() || !value.isEmpty() || value.asDouble() != 0);
    }

    private static List<String> below(List<String> path, String step) {
        return Stream.concat(path.stream(), Stream.of(step)).toList();
    }
}
