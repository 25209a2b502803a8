package io.tailrace.executor.payload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Upcasters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An {@link Upcaster} that edits a JSON object as a map. Values are modifiable maps and lists, strings, booleans and
 * null; every number is an exact {@link java.math.BigDecimal}. A payload that is not an object is unreadable.
 */
public interface MapUpcaster extends Upcaster {

    /** Changes the payload in place. New numbers may have any of the JDK's types. */
    void edit(Map<String, @Nullable Object> payload);

    @Override
    default JsonNode upcast(JsonNode payload) {
        return apply(this::edit, payload);
    }

    /** Creates a command upcaster from a function. */
    static Upcaster of(String name, int from, Consumer<Map<String, @Nullable Object>> edit) {
        return adapt(name, false, from, edit);
    }

    /** Creates an event upcaster from a function. */
    static Upcaster ofEvent(String name, int from, Consumer<Map<String, @Nullable Object>> edit) {
        return adapt(name, true, from, edit);
    }

    private static Upcaster adapt(
            String name, boolean isForEvents, int from, Consumer<Map<String, @Nullable Object>> edit) {
        record Adapter(String name, boolean isForEvents, int from, Consumer<Map<String, @Nullable Object>> function)
                implements MapUpcaster, Upcasters.OfFunction {
            @Override
            public void edit(Map<String, @Nullable Object> payload) {
                function.accept(payload);
            }
        }
        return new Adapter(name, isForEvents, from, edit);
    }

    private static JsonNode apply(Consumer<Map<String, @Nullable Object>> edit, JsonNode payload) {
        Map<String, @Nullable Object> map = toMap((ObjectNode) payload);
        edit.accept(map);
        try {
            // Parse text, so that the next upcaster sees integers as integer nodes.
            byte[] json = Payloads.JSON.writeValueAsBytes(map);
            return Objects.requireNonNull(Payloads.DEFAULT_CODEC.read(json, JsonNode.class));
        } catch (Exception e) {
            throw new IllegalArgumentException("the edited payload cannot be written as JSON", e);
        }
    }

    private static Map<String, @Nullable Object> toMap(ObjectNode object) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        object.properties().forEach(field -> map.put(field.getKey(), toValue(field.getValue())));
        return map;
    }

    private static @Nullable Object toValue(JsonNode node) {
        return switch (node.getNodeType()) {
            case OBJECT -> toMap((ObjectNode) node);
            case ARRAY -> {
                List<@Nullable Object> list = new ArrayList<>();
                node.forEach(element -> list.add(toValue(element)));
                yield list;
            }
            case NUMBER -> node.decimalValue();
            default -> Payloads.JSON.convertValue(node, Object.class);
        };
    }
}
