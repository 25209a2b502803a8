package io.tailrace.contract.format;

import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking a payload.
 *
 * @param violations at most {@link #MAX_VIOLATIONS}; empty if the payload fits
 * @param body what follows the schema id in an encoded record; null if there are violations
 */
public record Checked(List<Violation> violations, @Nullable Bytes body) {

    public static final int MAX_VIOLATIONS = 10;

    public Checked {
        violations = violations.stream().limit(MAX_VIOLATIONS).toList();
    }

    public static Checked fits(Bytes body) {
        return new Checked(List.of(), body);
    }

    public static Checked violates(List<Violation> violations) {
        return new Checked(violations, null);
    }

    public static Checked violates(String path, String expected) {
        return violates(List.of(new Violation(path, expected)));
    }

    public boolean isViolated() {
        return body == null;
    }

    /** Returns the violations in one line. */
    public String describe() {
        return violations.stream().map(Violation::toString).collect(Collectors.joining("; "));
    }
}
