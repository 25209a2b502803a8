package io.tailrace.contract;

import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Sha256;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The format of {@link Origin#userRoles()}: entries that are separated by commas. An entry is a role, or a note of the form
 * {@code tailrace:<kind>=<URL-encoded value>}. For Tailrace's own modules. Immutable.
 *
 * <p>A list that is longer than its column continues in the header {@value #HEADER}. The column then ends in the digest of
 * that header, so that an application which passes on foreign headers does not grant roles with them.
 */
public final class UserRoles {
    public static final String HEADER = "more-user-roles";

    private static final String PREFIX = "tailrace:";
    private static final String ROLE = "role";
    private static final String MORE = "more";

    /** The two parts of a list that is longer than its column. */
    public record Split(String column, String header) {}

    private final String text;

    private UserRoles(String text) {
        this.text = text;
    }

    public static UserRoles of(Origin origin) {
        return new UserRoles(Objects.requireNonNullElse(origin.userRoles(), ""));
    }

    /** Returns an entry for each role. Those that need a note come last, to leave the column to those that any reader knows. */
    public static List<String> entries(List<String> roles) {
        return Stream.concat(
                        roles.stream().filter(UserRoles::isPlain),
                        roles.stream().filter(role -> !isPlain(role)).map(role -> note(ROLE, role)))
                .toList();
    }

    private static boolean isPlain(String role) {
        return role.length() <= Origin.MAX_ROLES
                && role.equals(role.strip().trim())
                && !role.contains(",")
                && !role.contains("\0")
                && !role.startsWith(PREFIX);
    }

    public static String note(String kind, String value) {
        return PREFIX + kind + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    /** Returns the roles in their order. */
    public List<String> names() {
        return stream()
                .flatMap(entry ->
                        entry.startsWith(PREFIX) && entry.contains("=") ? valueOf(entry, ROLE) : Stream.of(entry))
                .filter(role -> !role.isBlank())
                .toList();
    }

    /** Returns the value of the first note of a kind. */
    public Optional<String> noted(String kind) {
        return stream().flatMap(entry -> valueOf(entry, kind)).findFirst();
    }

    /** Empty if the list fits its column. It is split at a comma, because a part of a name could be another role. */
    public Optional<Split> split() {
        if (text.codePointCount(0, text.length()) <= Origin.MAX_ROLES) {
            return Optional.empty();
        }
        int room = Origin.MAX_ROLES - digest("").length();
        int end = text.lastIndexOf(',', text.offsetByCodePoints(0, room - 1)) + 1;
        String rest = text.substring(end);
        return Optional.of(new Split(text.substring(0, end) + digest(rest), rest));
    }

    /** Returns a stored origin with all its roles. It asks for the row's headers only if the list continues there. */
    public static Origin join(Origin stored, Supplier<Map<String, String>> headers) {
        String column = of(stored).text;
        int end = column.lastIndexOf(',') + 1;
        String rest = column.startsWith(PREFIX + MORE, end) ? headers.get().get(HEADER) : null;
        return rest != null && column.endsWith(digest(rest))
                ? stored.withUser(stored.userId(), column.substring(0, end) + rest)
                : stored;
    }

    private static String digest(String rest) {
        return note(MORE, Sha256.hex(rest).substring(0, 32));
    }

    private Stream<String> stream() {
        return Stream.of(text.split(",", -1)).map(String::strip);
    }

    private static Stream<String> valueOf(String entry, String kind) {
        String start = note(kind, "");
        try {
            return entry.startsWith(start)
                    ? Stream.of(URLDecoder.decode(entry.substring(start.length()), StandardCharsets.UTF_8))
                    : Stream.empty();
        } catch (IllegalArgumentException malformed) {
            return Stream.empty();
        }
    }
}
