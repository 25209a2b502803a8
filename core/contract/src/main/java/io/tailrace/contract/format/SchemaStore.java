package io.tailrace.contract.format;

import java.util.Optional;

/** Keeps a registry's answers, so that they outlast a restart during its outage. Thread-safe; may block. */
public interface SchemaStore {

    /** Keeps nothing. */
    SchemaStore NONE = new SchemaStore() {
        @Override
        public Optional<String> get(String key) {
            return Optional.empty();
        }

        @Override
        public void put(String key, String text) {}
    };

    /** Returns empty also if the store cannot be read. */
    Optional<String> get(String key);

    /** Does not throw if the store cannot be written. */
    void put(String key, String text);
}
