package io.tailrace.formats.schema;

import io.tailrace.contract.config.SpellingSuggestion;
import java.util.Locale;
import java.util.regex.Pattern;

/** The property that declares a secret in JSON Schema and Avro. */
public final class SecretMarker {

    public static final String NAME = "x-secret";

    private static final Pattern NOT_A_LETTER = Pattern.compile("[^a-z]");

    private SecretMarker() {}

    /** Whether another property is probably meant as the marker. Ignoring it would leave the secret visible. */
    public static boolean isMisspelt(String property) {
        String letters = NOT_A_LETTER.matcher(property.toLowerCase(Locale.ROOT)).replaceAll("");
        return !property.equals(NAME)
                && (SpellingSuggestion.isOneSlipFrom(letters, "xsecret")
                        || letters.equals("secrets")
                        || letters.equals("issecret")
                        || letters.equals("xissecret"));
    }
}
