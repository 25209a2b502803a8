package io.tailrace.contract.format;

/**
 * One way in which a payload breaks its contract. Neither component contains anything from the payload's values.
 *
 * @param path such as {@code $.items[3].price}, with {@code *} for a name that the schema does not declare
 * @param expected such as {@code decimal(18,2)}; it follows the word "expected"
 */
public record Violation(String path, String expected) {

    /** The path of the whole payload. */
    public static final String ROOT = "$";

    @Override
    public String toString() {
        return path + ": expected " + expected;
    }
}
