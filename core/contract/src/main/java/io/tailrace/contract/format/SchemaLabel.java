package io.tailrace.contract.format;

import java.util.List;

/**
 * What a router says about an encoded value, so that a receiver need not trust the schema's id. Its text is words that
 * one blank separates, beginning with the fingerprint. Readers ignore words that they do not know.
 *
 * @param fingerprint {@link Contract#fingerprint}; empty for the value of another sender
 * @param hasDeclaredNames as in {@link Checked}
 */
public record SchemaLabel(String fingerprint, boolean hasDeclaredNames) {

    private static final String DECLARED_NAMES = "declared-names";

    public static SchemaLabel parse(String text) {
        List<String> words = List.of(text.split(" ", -1));
        return new SchemaLabel(words.getFirst(), words.contains(DECLARED_NAMES));
    }

    public String text() {
        return hasDeclaredNames ? fingerprint + " " + DECLARED_NAMES : fingerprint;
    }
}
