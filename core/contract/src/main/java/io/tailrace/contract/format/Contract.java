package io.tailrace.contract.format;

import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.Optional;

/** The schema of one event name and version. Thread-safe. */
public interface Contract {

    /** The event name without a version. */
    String name();

    int version();

    /** The path of its file within the directory. */
    String file();

    /** The full name of the Avro record or Protobuf message; for JSON Schema its title, else the event name. */
    String recordName();

    /** Equal for schemas that differ only in layout and documentation. Records carry it, so no release may change it. */
    String fingerprint();

    /** Unlike the fingerprint, it changes with anything in the files, such as a tag that selects a registry's rule. */
    default String sourceHash() {
        return fingerprint();
    }

    /** Whether the files have Confluent's tags, by which a registry's rule selects the fields to encrypt. */
    default boolean hasTags() {
        return false;
    }

    /** The {@code content-type} of an encoded record. */
    String contentType();

    /** The fields that are marked as secret, in the syntax of {@code redact.events}. */
    List<String> secretPaths();

    /** Checks and encodes a JSON payload. Accepts any bytes, and never throws. */
    Checked check(Bytes json);

    /** Returns this contract as {@code contracts.rounding} makes it: times and floats get the schema's precision. */
    default Contract rounding() {
        return this;
    }

    /** Names the rules that the files state and that Tailrace does not apply. */
    default List<String> warnings() {
        return List.of();
    }

    /** Present if the file does not show which of its types is the event's. It names the candidates and the fix. */
    default Optional<String> doubt() {
        return Optional.empty();
    }
}
