package io.tailrace.formats.schema;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.name.RowName;
import java.util.List;
import java.util.Map;

/** A schema language. Thread-safe. */
public interface Format {

    /** The ending of its files, such as {@code .avsc}. */
    String ending();

    /** The registry's {@code schemaType}, such as {@code AVRO}. */
    String registryType();

    /** The {@code content-type} of an encoded record. */
    String contentType();

    /**
     * Compiles a schema. Reads nothing but the given files.
     *
     * @param root the key of the schema's own text
     * @param files those that it may refer to: of a directory by their paths, or of a registry by their reference names
     * @param event the event name without a version; empty for a schema from a registry, which is used to decode and
     *     for its fingerprint
     */
    Compiled compile(String root, Map<String, String> files, String event) throws InvalidContractException;

    /** @param events those of all contracts in the directory, because a type may be named like another of them */
    default ContractCompiler forDirectory(Map<String, String> files, List<RowName> events) {
        return (root, event) -> compile(root, files, event);
    }

    /** Compiles the contracts of one directory, which may share what they import. Not thread-safe. */
    interface ContractCompiler {
        Compiled compile(String root, String event) throws InvalidContractException;
    }
}
