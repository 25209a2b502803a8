package io.tailrace.contract.redact;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Checks JSON without a library, which this module cannot have. */
public final class JsonSyntax {

    private JsonSyntax() {}

    public static boolean isValid(String json) {
        try {
            JsonRedactor.find(json.getBytes(StandardCharsets.UTF_8), List.of());
            return true;
        } catch (JsonRedactor.InvalidJsonException _) {
            return false;
        }
    }
}
