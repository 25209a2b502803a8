package io.tailrace.contract.config;

import io.tailrace.contract.format.RegistrySettings;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** Wraps a configuration value, such as a password, so that it is never printed or logged. */
public final class Secret implements RegistrySettings.Credential {

    private final String value;

    private final Supplier<Optional<String>> reread;
    private volatile String latest;

    /** @param reread returns the current value, or empty while it cannot be read */
    Secret(String value, Supplier<Optional<String>> reread) {
        this.value = Objects.requireNonNull(value);
        this.reread = reread;
        this.latest = value;
    }

    /** Wraps a constant value. */
    public static Secret of(String value) {
        return new Secret(value, Optional::empty);
    }

    /**
     * Wraps a value that may change.
     *
     * @param reread is called on any thread, and returns empty while the value cannot be read
     */
    public static Secret of(String value, Supplier<Optional<String>> reread) {
        return new Secret(value, reread);
    }

    /** Returns the value as of the time the configuration was read. */
    public String reveal() {
        return value;
    }

    /** Rereads a changing value for a new login. Returns the last known value while it is unreadable. */
    @Override
    public String current() {
        reread.get().ifPresent(read -> latest = read);
        return latest;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Secret secret && value.equals(secret.value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public String toString() {
        return "***";
    }
}
