package io.tailrace.contract.redact;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One path of a secret, from the settings, a contract or the table {@code secret_path}.
 *
 * @param kind {@link #EVENT} or {@link #COMMAND}
 * @param pattern the names to which the path applies
 * @param erases whether the secret is also erased from finished rows; otherwise it is only hidden
 */
public record DeclaredSecret(String kind, String pattern, String path, boolean erases) {

    public static final String EVENT = "event";
    public static final String COMMAND = "command";

    /** Returns what is wrong with the pattern or the path. SQL cannot check them, so a stored one may be invalid. */
    public Optional<String> problem() {
        try {
            var _ = Secrets.of(Map.of(pattern, List.of(path)), Map.of());
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Returns this path with another value of {@link #erases}. */
    public DeclaredSecret erasing(boolean value) {
        return new DeclaredSecret(kind, pattern, path, value);
    }
}
