package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.InvalidValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses and validates configured host names, database names and broker addresses. Recognizes common mistakes, such as
 * a pasted URL. Errors never quote the input, which may contain a password.
 */
final class AddressParser {

    static final String URL_NOT_ALLOWED =
            "must not be a URL or connection string; use the settings host, port, database, user,"
                    + " password and sslmode";

    static final ValueType<String> DATABASE_HOST =
            new ValueType<>(KeyDefinition.Kind.TEXT, "text", text -> parseHost(text, URL_NOT_ALLOWED), text -> text);
    static final ValueType<String> LISTEN_HOST = new ValueType<>(
            KeyDefinition.Kind.TEXT,
            "text",
            text -> parseHost(text, "must not be a URL; write an address such as 127.0.0.1 or 0.0.0.0"),
            text -> text);
    static final ValueType<String> DATABASE =
            new ValueType<>(KeyDefinition.Kind.TEXT, "text", AddressParser::parseDatabase, text -> text);

    /** The driver accepts a list of hosts; the key {@code port} applies to the last one. */
    private static final Pattern ENDS_IN_PORT = Pattern.compile("(.*,)?(\\[.*]|[^:,]*):[^:,]*");

    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)::1|(localhost|127(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}|\\[::1])(:\\d+)?");

    private static final Pattern BROKER = Pattern.compile("(?:([\\w+.-]+)://)?([\\w.%:\\[\\]-]*:(\\d{1,5}))/?");
    private static final Set<String> SECURE_PROTOCOLS = Set.of("SSL", "SASL_SSL", "SASL_PLAINTEXT");
    private static final int MAX_PORT = 65_535;

    private AddressParser() {}

    /** Whether each host of a list is a loopback address. Resolves no names, so that a file means the same everywhere. */
    static boolean isLoopback(String hosts) {
        return Stream.of(hosts.split(",", -1)).allMatch(LOOPBACK.asMatchPredicate());
    }

    private static String parseHost(String text, String urlError) throws InvalidValueException {
        String host = text.strip();
        if (host.startsWith("/") && !host.startsWith("//")) {
            throw new InvalidValueException("cannot be a Unix socket; write a host name such as localhost");
        }
        if (!host.matches("[^/@=;?\\s]*")) {
            throw new InvalidValueException(urlError);
        }
        if (ENDS_IN_PORT.matcher(host).matches()) {
            throw new InvalidValueException(
                    "ends in a port; write the host alone, and put the number in the setting port");
        }
        return host;
    }

    private static String parseDatabase(String text) throws InvalidValueException {
        if (text.contains("://") || text.contains("password=")) {
            throw new InvalidValueException(URL_NOT_ALLOWED);
        }
        return text;
    }

    /**
     * Normalizes a broker list to comma-separated {@code host:port}.
     *
     * @throws IllegalArgumentException if an address is invalid
     */
    static String parseBrokers(String text, Map<String, String> properties) {
        if (text.contains("@")) {
            throw new IllegalArgumentException(
                    "must not contain a user or password; write host:port, and set sasl.jaas.config under kafka.properties");
        }
        List<String> brokers = new ArrayList<>();
        for (String address : text.replaceAll("[,;\\s]+", " ").strip().split(" ", -1)) {
            Matcher parts = BROKER.matcher(address);
            if (!parts.matches() || Integer.parseInt(parts.group(3)) > MAX_PORT) {
                throw new IllegalArgumentException(
                        "address " + (brokers.size() + 1) + " must be host:port, such as broker:9092 or [::1]:9092");
            }
            String scheme = Objects.requireNonNullElse(parts.group(1), "")
                    .toUpperCase(Locale.ROOT)
                    .replace("KAFKA+", "");
            if (SECURE_PROTOCOLS.contains(scheme) && !properties.containsKey("security.protocol")) {
                throw new IllegalArgumentException(
                        "Kafka ignores %1$s:// in an address; add security.protocol: %1$s under kafka.properties"
                                .formatted(scheme));
            }
            brokers.add(parts.group(2));
        }
        return String.join(",", brokers);
    }
}
