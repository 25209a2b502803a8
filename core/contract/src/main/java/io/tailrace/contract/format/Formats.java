package io.tailrace.contract.format;

import io.tailrace.contract.record.Bytes;
import java.time.Clock;
import java.util.Map;
import java.util.ServiceLoader;

/** The entry to the module {@code tailrace-formats}, which only an installation with contracts or a registry needs. */
public interface Formats {

    /**
     * Finds the module.
     *
     * @param key the configuration key that needs it
     * @throws IllegalStateException if it is not on the class path
     */
    static Formats require(String key) {
        return ServiceLoader.load(Formats.class, Formats.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        key + " needs the library io.tailrace:tailrace-formats; add it to the dependencies"));
    }

    /**
     * Compiles the contracts of a directory.
     *
     * @param files by their paths within the directory, separated by slashes
     */
    Contracts load(Map<String, Bytes> files) throws InvalidContractException;

    /** Creates a client, without contacting the registry. */
    Registry registry(RegistrySettings settings, SchemaStore store, Clock clock);
}
