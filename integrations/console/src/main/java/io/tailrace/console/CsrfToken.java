package io.tailrace.console;

import io.tailrace.console.web.Request;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A browser's random token against cross-site request forgery. It is kept in a cookie, and each form repeats it. */
record CsrfToken(String value, boolean isNew) {

    static final String NAME = "tailrace_token";

    private static final Pattern COOKIE = Pattern.compile("(?:^|;\\s*)" + NAME + "=([0-9a-f-]{36})(?:;|$)");

    static CsrfToken of(Request request) {
        Matcher cookie = COOKIE.matcher(request.header("cookie").orElse(""));
        return cookie.find()
                ? new CsrfToken(cookie.group(1), false)
                : new CsrfToken(UUID.randomUUID().toString(), true);
    }

    /** Lax, because a link from a chat would otherwise replace the token of all open tabs. */
    String cookie() {
        return NAME + "=" + value + "; HttpOnly; SameSite=Lax";
    }

    boolean permits(Request request) {
        byte[] sent = request.parameter(NAME).orElse("").getBytes(StandardCharsets.UTF_8);
        return isSameOrigin(request) && MessageDigest.isEqual(sent, value.getBytes(StandardCharsets.UTF_8));
    }

    /** Other ports of the host can set the cookie too. Over plain HTTP, browsers send only the Origin header. */
    private static boolean isSameOrigin(Request request) {
        String host = request.header("x-forwarded-host")
                .or(() -> request.header("host"))
                .orElse("");
        return request.header("sec-fetch-site")
                .map("same-origin"::equals)
                .or(() -> request.header("origin").map(origin -> origin.endsWith("://" + host)))
                .orElse(true);
    }
}
