package io.tailrace.console.web;

import io.tailrace.operations.TypedText;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request to the console, whose user is already authorized.
 *
 * @param path relative to the console, without a leading slash; empty for the home page
 * @param parameters the decoded query and form fields
 * @param headers by lower-case name
 * @param user the name for the operator log
 * @param formFields hidden fields that each form must send back, such as an application's CSRF token
 */
public record Request(
        String method,
        String path,
        Map<String, String> parameters,
        Map<String, String> headers,
        String user,
        Map<String, String> formFields) {

    /** Decodes a query string or form body. The last of repeated names counts. */
    public static Map<String, String> decode(@Nullable String encoded) {
        Map<String, String> values = new LinkedHashMap<>();
        for (String pair : Objects.requireNonNullElse(encoded, "").split("&", -1)) {
            String[] parts = pair.split("=", 2);
            if (parts.length == 2) {
                try {
                    values.put(
                            URLDecoder.decode(parts[0], StandardCharsets.UTF_8),
                            URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
                } catch (IllegalArgumentException _) {
                    throw new BadRequestException("The address has an incomplete escape. Write a percent sign as %25.");
                }
            }
        }
        return values;
    }

    /** Returns the same user's request for another page, whose forms can then be drawn. */
    public Request at(String otherPath, Map<String, String> otherParameters) {
        return new Request(method, otherPath, otherParameters, headers, user, formFields);
    }

    /** Returns empty for a parameter that is absent or empty. */
    public Optional<String> parameter(String name) {
        return Optional.ofNullable(parameters.get(name)).filter(value -> !value.isEmpty());
    }

    /** Returns a parameter that is a name, without its outer blanks. */
    public Optional<String> trimmed(String name) {
        return parameter(name).map(TypedText::trim).filter(value -> !value.isEmpty());
    }

    public String required(String name) {
        return parameter(name).orElseThrow(() -> new BadRequestException("The field '" + name + "' is required."));
    }

    public Optional<String> header(String name) {
        return Optional.ofNullable(headers.get(name));
    }

    /** Whether an open page sent it by itself. */
    public boolean isRefresh() {
        return header("x-refresh").isPresent();
    }

    /** Omits the headers, which hold credentials. */
    @Override
    public String toString() {
        return method + " /" + path;
    }
}
