package io.tailrace.console;

import io.tailrace.console.web.Response;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The login of a console that has no users: a random token in the console's address, which a visit exchanges for a
 * cookie. Never log the token. Immutable.
 */
public final class LoginToken {

    private static final int BYTES = 16;
    private static final String VALUE = "([0-9a-f]{" + 2 * BYTES + "})";
    private static final String PARAMETER = "token=";
    private static final String COOKIE = "tailrace_login_";

    private static final Pattern IN_ADDRESS = Pattern.compile("[?&]" + PARAMETER + VALUE);

    /** Accepts the cookie of any port, because {@code dev} changes its port if that is taken. Some clients add quotes. */
    private static final Pattern IN_COOKIES = Pattern.compile(COOKIE + "\\d*=\"?" + VALUE);

    private static final Pattern PORT = Pattern.compile(":(\\d{1,5})$");

    /** A bookmark has no token, so the cookie outlives the browser's session. */
    private static final Duration COOKIE_AGE = Duration.ofDays(30);

    private final String value;

    private LoginToken(String value) {
        this.value = value;
    }

    public static LoginToken random() {
        byte[] bytes = new byte[BYTES];
        new SecureRandom().nextBytes(bytes);
        return new LoginToken(HexFormat.of().formatHex(bytes));
    }

    /** Returns the token of an address that ends in a {@link #query}. */
    public static Optional<LoginToken> in(String address) {
        return IN_ADDRESS.matcher(address).results().findFirst().map(match -> new LoginToken(match.group(1)));
    }

    /** Returns what to append to the console's address, with its question mark. */
    public String query() {
        return "?" + PARAMETER + value;
    }

    /**
     * Returns a refusal, or a redirect that sets the cookie, or empty if the console may answer the request.
     *
     * @param headers by lower-case name
     */
    Optional<Response> intercept(URI uri, Map<String, String> headers) {
        String query = Objects.requireNonNullElse(uri.getRawQuery(), "");
        if (isIn(IN_ADDRESS, "?" + query)) {
            return Optional.of(Response.redirect(withoutToken(uri.getRawPath(), query))
                    .with("Set-Cookie", cookie(headers.getOrDefault("host", ""))));
        }
        if (isIn(IN_COOKIES, headers.getOrDefault("cookie", ""))) {
            return Optional.empty();
        }
        return Optional.of(Response.text(403, """
                This console requires a login. Open the address with ?token=... that Tailrace has printed in its terminal,
                and allow cookies.

                tailrace dev and Spring's local runs also keep that address in the file console-address of their data
                directory. tailrace console and tailrace demo print a new address at each start.

                To log in with a name and a password instead, set console.users for tailrace console.\
                """));
    }

    private boolean isIn(Pattern place, String text) {
        byte[] expected = value.getBytes(StandardCharsets.UTF_8);
        return place.matcher(text)
                .results()
                .anyMatch(sent -> MessageDigest.isEqual(expected, sent.group(1).getBytes(StandardCharsets.UTF_8)));
    }

    /** The address is relative to the page, so that it cannot name another site, and keeps a proxy's prefix. */
    private static String withoutToken(String path, String query) {
        String rest = Stream.of(query.split("&", -1))
                .filter(parameter -> !parameter.startsWith(PARAMETER))
                .collect(Collectors.joining("&"));
        return "./" + path.substring(path.lastIndexOf('/') + 1) + (rest.isEmpty() ? "" : "?" + rest);
    }

    /**
     * All ports of a host share their cookies, so the name has the port that the browser uses, which a tunnel may have
     * changed. Lax, because a strict cookie is not sent after a click on a link in another site.
     */
    private String cookie(String host) {
        Matcher port = PORT.matcher(host);
        return "%s%s=%s; Path=/; Max-Age=%s; HttpOnly; SameSite=Lax"
                .formatted(COOKIE, port.find() ? port.group(1) : "", value, COOKIE_AGE.toSeconds());
    }
}
