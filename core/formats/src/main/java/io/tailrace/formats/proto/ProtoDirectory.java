package io.tailrace.formats.proto;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Fingerprints;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps what is derived from each file of a directory, because hundreds of contracts may import one file. Used for one
 * load; not thread-safe.
 */
final class ProtoDirectory {

    record Parsed(FileDescriptorProto file, ProtoOptions options) {}

    /** Derives something from a file. */
    interface Step<T> {
        T run() throws InvalidContractException;
    }

    private final Map<String, String> texts;
    private final Map<String, Parsed> parsed = new HashMap<>();
    private final Map<String, ProtoFiles.Linked> linked = new HashMap<>();
    private final Map<Descriptor, Shape> shapes = new HashMap<>();
    private final Map<FileDescriptor, MessageTypes> types = new HashMap<>();
    private final Map<FileDescriptor, String> fingerprints = new HashMap<>();

    ProtoDirectory(Map<String, String> texts) {
        this.texts = texts;
    }

    Map<String, String> texts() {
        return texts;
    }

    Parsed parsed(String name, Step<Parsed> parse) throws InvalidContractException {
        return once(parsed, name, parse);
    }

    ProtoFiles.Linked linked(String name, Step<ProtoFiles.Linked> link) throws InvalidContractException {
        return once(linked, name, link);
    }

    MessageTypes typesOf(FileDescriptor file) throws InvalidContractException {
        return once(types, file, () -> new MessageTypes(file, shapes));
    }

    String fingerprintOf(FileDescriptor file) throws InvalidContractException {
        return once(fingerprints, file, () -> Fingerprints.of(ProtoFingerprint.describe(file, typesOf(file))));
    }

    private static <K, V> V once(Map<K, V> known, K key, Step<V> step) throws InvalidContractException {
        V value = known.get(key);
        if (value == null) {
            value = step.run();
            known.put(key, value);
        }
        return value;
    }
}
