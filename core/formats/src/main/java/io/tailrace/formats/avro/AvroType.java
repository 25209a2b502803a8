package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.IOException;

/** Converts the values of one Avro type between plain JSON and the binary encoding. Thread-safe. */
interface AvroType {

    /** Follows the word "expected" in a violation. */
    String expectation();

    /** Says how a union treats this type as a branch for a kind of JSON value. */
    Preference preference(JsonNodeType kind);

    /** Appends the value, or records why it does not fit. Callers go through {@link Encoding#write}. */
    void write(JsonNode value, Encoding out);

    /** Copies one value from the binary input to the JSON output. Callers go through {@link Decoding#read}. */
    void read(Decoding in) throws IOException;

    /** Of the branches that fit a value, a union takes the one that comes first here. Two of one rank are ambiguous. */
    enum Preference {
        /** An int, an enum, a record, and the only types for null, booleans and arrays. */
        NARROWEST,
        /** A long, a string or a map. */
        WIDER,
        /** A decimal, and a type that gives a text another meaning, such as a date or bytes. */
        CONVERTED,
        FLOAT,
        DOUBLE,
        NEVER
    }
}
