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
 * @param hasDeclaredNames whether the payload has Protobuf's declared names, such as {@code order_id}, and not its JSON
 *     names; the body does not tell
 */
public record Checked(List<Violation> violations, @Nullable Bytes body, boolean hasDeclaredNames) {

    public static final int MAX_VIOLATIONS = 10;

    public Checked {
        violations = violations.stream().limit(MAX_VIOLATIONS).toList();
    }

    public static Checked fits(Bytes body) {
        return fits(body, false);
    }

    public static Checked fits(Bytes body, boolean hasDeclaredNames) {
        return new Checked(List.of(), body, hasDeclaredNames);
    }

    public static Checked violates(List<Violation> violations) {
        return new Checked(violations, null, false);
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

    /** Returns the violations of an event with secrets, in which the name of an unknown field may be one too. */
    public Checked withoutUnknownNames() {
        return violates(violations().stream()
                .map(Violation::withoutUnknownName)
                .distinct()
                .toList());
    }
}
