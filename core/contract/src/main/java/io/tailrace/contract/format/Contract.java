package io.tailrace.contract.format;

import io.tailrace.contract.record.Bytes;
import java.util.List;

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

    /** The {@code content-type} of an encoded record. */
    String contentType();

    /** The fields that are marked as secret, in the syntax of {@code redact.events}. */
    List<String> secretPaths();

    /** Checks and encodes a JSON payload. Accepts any bytes, and never throws. */
    Checked check(Bytes json);
}
