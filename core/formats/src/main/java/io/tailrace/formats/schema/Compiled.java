package io.tailrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A schema that is ready for use. Thread-safe. */
public interface Compiled {

    /**
     * Checks and encodes a payload.
     *
     * @param tree the payload, parsed strictly and with exact numbers
     * @param json the same payload as it was inserted
     */
    Checked check(JsonNode tree, Bytes json);

    /** Like {@link #check}, but gives times and floats the precision of their types. */
    default Checked checkRounding(JsonNode tree, Bytes json) {
        return check(tree, json);
    }

    /** Names the rules that the files state and that the check does not apply. */
    default List<String> warnings() {
        return List.of();
    }

    /** Turns what follows the schema id into JSON. Accepts any bytes, and never throws. */
    Decoded decode(Bytes body);

    /** Like {@link #decode}, for a payload that {@linkplain Checked#hasDeclaredNames had the declared names}. */
    default Decoded decodeWithDeclaredNames(Bytes body) {
        return decode(body);
    }

    /** In the syntax of {@code redact.events}, such as {@code $."cards"[*]."number"}. */
    List<String> secretPaths();

    /** The full name of the record or message, or the schema's title; empty if it has none. */
    String recordName();

    /** Covers the files that it refers to, and is equal for the schema as a registry returns it. */
    String fingerprint();

    /** What to register. */
    Source source();

    /** Takes a file of this schema, as the directory or a registry has it, and may drop types that no payload has. */
    default String withoutUnusedTypes(String text) {
        return text;
    }

    /**
     * A schema's text, with those that must be registered before it.
     *
     * @param name by which other schemas refer to it; also the subject of a referenced schema
     */
    record Source(String name, String text, List<Source> references) {

        /** Returns its own text and all that it refers to, directly or not, in the order of their names. */
        public List<String> texts() {
            Map<String, String> byName = new TreeMap<>();
            collectTexts(byName);
            return List.copyOf(byName.values());
        }

        private void collectTexts(Map<String, String> byName) {
            if (byName.putIfAbsent(name, text) == null) {
                references.forEach(other -> other.collectTexts(byName));
            }
        }
    }
}
