package io.tailrace.console.web;

import java.util.HashMap;
import java.util.Map;

/** An HTTP response. The body is sent as UTF-8. */
public record Response(int status, Map<String, String> headers, String body) {

    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    public static Response of(int status, String contentType, String body) {
        return new Response(
                status,
                Map.of(
                        "Content-Type", contentType + "; charset=utf-8",
                        "Content-Security-Policy", POLICY,
                        "X-Content-Type-Options", "nosniff",
                        "Referrer-Policy", "same-origin",
                        "Cache-Control", "no-store"),
                body);
    }

    public static Response text(int status, String message) {
        return of(status, "text/plain", message + "\n");
    }

    public static Response redirect(String address) {
        return text(303, "").with("Location", address);
    }

    public Response with(String header, String value) {
        Map<String, String> all = new HashMap<>(headers);
        all.put(header, value);
        return new Response(status, Map.copyOf(all), body);
    }
}
