package io.tailrace.formats.avro;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.LoadedContract;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Compiles schemas and checks payloads for the tests, which write JSON with single quotes. */
final class Avsc {

    static final String FILE = "sales.order-placed.v1.avsc";

    private Avsc() {}

    static String json(String text) {
        return text.replace('\'', '"');
    }

    /** Returns a record named Order. */
    static String order(String... fields) {
        return record("Order", fields);
    }

    static String record(String name, String... fields) {
        return "{'type':'record','name':'" + name + "','fields':[" + String.join(",", fields) + "]}";
    }

    static String field(String name, String type) {
        return "{'name':'" + name + "','type':" + type + "}";
    }

    static Compiled contract(String schema) throws InvalidContractException {
        return contract(schema, Map.of());
    }

    static Compiled contract(String schema, Map<String, String> others) throws InvalidContractException {
        return compile(schema, others, "sales.order-placed");
    }

    static Compiled registered(String schema, Map<String, String> references) throws InvalidContractException {
        return compile(schema, references, "");
    }

    static Checked check(Compiled compiled, String payload) {
        return new LoadedContract("sales.order-placed", 1, FILE, new AvroFormat(), compiled)
                .check(Bytes.utf8(json(payload)));
    }

    /** Returns the payload after encoding and decoding, or what went wrong. */
    static String roundTrip(Compiled compiled, String payload) {
        Checked checked = check(compiled, payload);
        return checked.isViolated() ? checked.describe() : decode(compiled, Objects.requireNonNull(checked.body()));
    }

    /** Returns the JSON, or what went wrong. */
    static String decode(Compiled compiled, Bytes body) {
        Bytes json = compiled.decode(body).json();
        return json == null ? compiled.decode(body).problem() : json.utf8().replace('"', '\'');
    }

    private static Compiled compile(String schema, Map<String, String> others, String event)
            throws InvalidContractException {
        Map<String, String> files = new HashMap<>(others);
        files.put(FILE, schema);
        files.replaceAll((_, text) -> json(text));
        return new AvroFormat().compile(FILE, files, event);
    }
}
