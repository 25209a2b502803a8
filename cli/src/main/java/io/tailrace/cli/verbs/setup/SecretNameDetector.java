package io.tailrace.cli.verbs.setup;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Guesses from their names which JSON fields and headers contain secrets. Values are not examined. */
final class SecretNameDetector {

    /** Matched against each word of a name. */
    private static final Set<String> SECRET_WORDS = Set.of(
            "password",
            "passwd",
            "pwd",
            "passphrase",
            "passcode",
            "secret",
            "token",
            "credential",
            "credentials",
            "authorization",
            "cookie",
            "pin",
            "otp",
            "cvv",
            "cvc",
            "cvv2",
            "iban",
            "ssn",
            "card",
            "bearer",
            "jwt");

    /** Matched anywhere in a name after its separators are removed. */
    private static final List<String> SECRET_COMPOUNDS = List.of(
            "apikey",
            "accesskey",
            "privatekey",
            "secretkey",
            "signingkey",
            "cardnumber",
            "creditcard",
            "accountnumber",
            "socialsecurity",
            "taxid",
            "passportnumber",
            "sessionid");

    private static final JsonFactory JSON = new JsonFactory();

    private SecretNameDetector() {}

    static boolean looksSecret(String name) {
        List<String> words = Arrays.stream(name.split("(?<=[a-z0-9])(?=[A-Z])|[^A-Za-z0-9]+"))
                .map(word -> word.toLowerCase(Locale.ROOT))
                .toList();
        String joined = String.join("", words);
        boolean isMetadata = !words.isEmpty() && words.getLast().matches("id|type|count|length|expires|expiry|at");
        return (!isMetadata && words.stream().anyMatch(SECRET_WORDS::contains))
                || SECRET_COMPOUNDS.stream().anyMatch(joined::contains);
    }

    /**
     * Returns the paths of non-null fields that look secret, in {@code redact} syntax with {@code [*]} for array
     * elements. Stops at the first syntax error.
     */
    static Set<String> findSecretPaths(byte[] json) {
        Set<String> found = new TreeSet<>();
        try (JsonParser parser = JSON.createParser(json)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                // After the start of an object or array the parser is inside it already.
                JsonStreamContext container =
                        token.isStructStart() ? parser.getParsingContext().getParent() : parser.getParsingContext();
                boolean isValue = token.isStructStart() || (token.isScalarValue() && token != JsonToken.VALUE_NULL);
                if (isValue && container.inObject() && looksSecret(container.getCurrentName())) {
                    found.add(path(container));
                }
            }
            return found;
        } catch (IOException _) {
            return found;
        }
    }

    private static String path(JsonStreamContext container) {
        StringBuilder path = new StringBuilder();
        for (var context = container; context != null && !context.inRoot(); context = context.getParent()) {
            String name = context.getCurrentName();
            String segment = context.inArray() ? "[*]" : quotedIfNeeded(name == null ? "" : name);
            boolean needsDot = path.length() > 0 && path.charAt(0) != '[';
            path.insert(0, needsDot ? segment + "." : segment);
        }
        String text = path.toString();
        boolean readsAsHeader = text.startsWith("headers.") || text.startsWith("headers[") || text.equals("headers");
        return readsAsHeader ? "$." + text : text;
    }

    private static String quotedIfNeeded(String name) {
        boolean isPlain = !name.isBlank()
                && name.equals(name.strip())
                && !name.equals("*")
                && name.chars().noneMatch(each -> ".[]\"".indexOf(each) >= 0);
        return isPlain ? name : '"' + name + '"';
    }
}
