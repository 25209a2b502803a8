package io.tailrace.contract.config;

import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** A value that no log, metric, console or error message may show. */
public final class Secret {

    private final String value;

    private final Supplier<Optional<String>> reread;
    private volatile String latest;

    /** @param reread empty while the value cannot be read */
    Secret(String value, Supplier<Optional<String>> reread) {
        this.value = Objects.requireNonNull(value);
        this.reread = reread;
        this.latest = value;
    }

    /** Wraps a value. */
    public static Secret of(String value) {
        return new Secret(value, Optional::empty);
    }

    /** The value as it was when the configuration was read. */
    public String reveal() {
        return value;
    }

    /** The value with its files read again, for a login. While a file cannot be read, the last value that could. */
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
