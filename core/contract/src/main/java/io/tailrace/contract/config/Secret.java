package io.tailrace.contract.config;

import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** Wraps a configuration value, such as a password, so that it is never printed or logged. */
public final class Secret {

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

    /** Returns the value as of the time the configuration was read. */
    public String reveal() {
        return value;
    }

    /** Rereads a file-backed value for a new login. Returns the last known value while a file is unreadable. */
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
