package io.tailrace.contract.redact;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.record.Bytes;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Redacts a row's payload and headers according to a set of secret paths. A secret payload value becomes {@code null},
 * and all other bytes are preserved. A secret header keeps its name and loses its value. Immutable.
 */
public final class SecretPaths {

    public static final SecretPaths NONE = new SecretPaths(List.of());

    /** Stands in for paths that cannot be read or are too many for a header. */
    public static final SecretPaths EVERYTHING = of(List.of("$", "headers.*"));

    /** In characters. It leaves most of {@link HeaderName#MAX_DELIVERY_BYTES} to a row's error. */
    private static final int MAX_HEADER_LENGTH = 4_000;

    private static final BoundedCache<String, SecretPaths> BY_HEADER = new BoundedCache<>(1_024);

    private static final byte[] JSON_NULL = Bytes.utf8("null").array();

    private static final byte[] JSON_EMPTY_STRING = Bytes.utf8("\"\"").array();

    private static final Pattern JSON_CONTENT_TYPE = Pattern.compile(
            "(application/json|[^;/]+/[^;/]+\\+json|text/json)\\s*(;.*)?", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    /** The quantifiers are possessive: backtracking over a quote or space would make {@code "utf-8"} match. */
    private static final Pattern NON_UTF8_CHARSET =
            Pattern.compile(".*;\\s*charset\\s*=\\s*+\"?+(?!utf-?8\\b).*", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    /** The entry of an outbox row's {@code headers} column that says that its secrets were erased. */
    public static final String SCRUBBED_HEADER = "tailrace-scrubbed";

    /** The marks of received and scrubbed events are never secret. A replay or recovery would publish a row without them. */
    private static final List<SecretPath> MARKS = List.of(
            SecretPath.forHeader(Received.HEADER),
            SecretPath.forHeader(Received.SECRETS),
            SecretPath.forHeader(SCRUBBED_HEADER));

    private final List<SecretPath> all;
    private final List<SecretPath> payloadPaths;
    private final Set<String> headerNames;

    private SecretPaths(Collection<SecretPath> paths) {
        all = List.copyOf(paths);
        payloadPaths = paths.stream().filter(path -> path.header() == null).toList();
        headerNames =
                paths.stream().map(SecretPath::header).filter(Objects::nonNull).collect(Collectors.toSet());
    }

    /** @throws IllegalArgumentException if a path is invalid */
    public static SecretPaths of(Collection<String> paths) {
        return paths.isEmpty()
                ? NONE
                : new SecretPaths(new LinkedHashSet<>(paths)
                        .stream().map(SecretPath::parse).toList());
    }

    /** Returns the paths that a record names, which for a received event include those of its sender. */
    public static SecretPaths of(Headers record) {
        return ofHeader(record.textOrNull(HeaderName.SECRETS))
                .merge(ofHeader(record.text(Received.SECRETS).orElse(null)));
    }

    /** Reads a value of {@link HeaderName#SECRETS}. An invalid one hides {@link #EVERYTHING}. */
    public static SecretPaths ofHeader(@Nullable String header) {
        if (header == null) {
            return NONE;
        }
        return header.length() > MAX_HEADER_LENGTH ? EVERYTHING : BY_HEADER.get(header, SecretPaths::parseHeader);
    }

    private static SecretPaths parseHeader(String header) {
        try {
            return of(List.of(header.split(",", -1)));
        } catch (IllegalArgumentException _) {
            return EVERYTHING;
        }
    }

    /** Returns the value of {@link HeaderName#SECRETS} for these paths. */
    public String toHeader() {
        List<String> texts = texts();
        String header = String.join(",", texts);
        return header.length() > MAX_HEADER_LENGTH || texts.stream().anyMatch(text -> text.contains(","))
                ? EVERYTHING.toHeader()
                : header;
    }

    /** Returns the paths as they were written. */
    public List<String> texts() {
        return all.stream().map(SecretPath::text).toList();
    }

    /** Returns paths that hide the contents of the objects and arrays at these payload paths, and no other value. */
    public static SecretPaths inside(Collection<String> paths) {
        return new SecretPaths(
                paths.stream().map(path -> SecretPath.parse(path).contents()).toList());
    }

    /** Returns the union of both sets of paths. */
    public SecretPaths merge(SecretPaths others) {
        if (others.isEmpty() || isEmpty()) {
            return isEmpty() ? others : this;
        }
        return includes(others)
                ? this
                : new SecretPaths(Stream.concat(all.stream(), others.all.stream())
                        .distinct()
                        .toList());
    }

    /** Whether each of the other paths is one of these, as it was written. */
    public boolean includes(SecretPaths others) {
        return all.containsAll(others.all);
    }

    public boolean isEmpty() {
        return payloadPaths.isEmpty() && headerNames.isEmpty();
    }

    /**
     * Returns the redacted payload. Returns empty if payload paths exist but the payload is not JSON, because its
     * secrets cannot be located. A name also matches in another naming convention, such as {@code card_number} for
     * {@code cardNumber}.
     *
     * @param contentType must declare JSON for the payload to be parsed
     */
    public Optional<Bytes> redact(Bytes payload, @Nullable String contentType) {
        if (payloadPaths.isEmpty()) {
            return Optional.of(payload);
        }
        return find(payload, contentType)
                .map(found -> found.ranges().isEmpty()
                        ? payload
                        : Bytes.of(JsonRedactor.replace(payload.array(), found.ranges(), JSON_NULL)));
    }

    /** Removes the values of secret headers. Reserved headers are never changed. */
    public Headers redact(Headers headers) {
        if (headerNames.isEmpty()) {
            return headers;
        }
        return Headers.of(headers.entries().stream()
                .map(entry -> isSecretHeader(entry.key()) ? new Headers.Entry(entry.key(), null) : entry)
                .toList());
    }

    /** Replaces secret values in the JSON object of a row's headers with empty strings. Returns empty for invalid JSON. */
    public Optional<String> redactHeaders(String json) {
        if (headerNames.isEmpty()) {
            return Optional.of(json);
        }
        byte[] bytes = Bytes.utf8(json).array();
        try {
            JsonRedactor.Matches found = JsonRedactor.find(
                    bytes, headerNames.stream().map(SecretPath::forHeader).toList());
            // Any path matches the whole of a document that is no object.
            if (json.stripLeading().startsWith("{")) {
                found.ranges().andNot(JsonRedactor.find(bytes, MARKS).ranges());
            }
            return Optional.of(Bytes.of(JsonRedactor.replace(bytes, found.ranges(), JSON_EMPTY_STRING))
                    .utf8());
        } catch (JsonRedactor.InvalidJsonException _) {
            return Optional.empty();
        }
    }

    /**
     * Returns a mask that hides this row's secret values in error messages.
     *
     * @param headers the row's custom headers; may include reserved ones
     */
    public SecretMask mask(@Nullable Bytes payload, @Nullable String contentType, Headers headers) {
        if (isEmpty()) {
            return SecretMask.NONE;
        }
        Set<String> values = new LinkedHashSet<>();
        for (Headers.Entry entry : headers.entries()) {
            Bytes value = entry.value();
            if (value != null && isSecretHeader(entry.key())) {
                values.add(value.utf8());
            }
        }
        if (payload != null && !payloadPaths.isEmpty()) {
            Optional<JsonRedactor.Matches> found = find(payload, contentType);
            if (found.isEmpty()) {
                return SecretMask.ALL;
            }
            values.addAll(found.get().values());
        }
        return SecretMask.of(values);
    }

    /**
     * Whether a row looks as the scrubbing of an earlier release would leave it: with a null field or an empty header, or
     * without its payload if that was not JSON. Those releases erased a field only under its exact name.
     */
    public boolean hasNullSecret(@Nullable Bytes payload, @Nullable String contentType, Headers headers) {
        for (Headers.Entry entry : headers.entries()) {
            Bytes value = entry.value();
            if (value != null && value.length() == 0 && isSecretHeader(entry.key())) {
                return true;
            }
        }
        return !payloadPaths.isEmpty()
                && (payload == null
                        || find(payload, contentType)
                                .filter(JsonRedactor.Matches::hasExactNull)
                                .isPresent());
    }

    /** Whether a payload looks as Tailrace prints one with secrets: with a null in the place of one, or with the mask of an error. */
    public boolean looksRedacted(Bytes payload, String contentType) {
        return !payloadPaths.isEmpty()
                && (payload.utf8().contains(SecretMask.REDACTED)
                        || find(payload, contentType)
                                .filter(JsonRedactor.Matches::hasNull)
                                .isPresent());
    }

    /** The header of a moved row matches by the name that it has at its destination. */
    public boolean isSecretHeader(String key) {
        String name = key.startsWith(VerbatimHeaders.HEADER_PREFIX)
                ? key.substring(VerbatimHeaders.HEADER_PREFIX.length())
                : key;
        return isListed(key) || isListed(name);
    }

    private boolean isListed(String key) {
        return !headerNames.isEmpty()
                && !HeaderName.isReserved(key)
                && !key.equalsIgnoreCase(Received.HEADER)
                && !key.equalsIgnoreCase(Received.SECRETS)
                && (headerNames.contains(SecretPath.ANY) || headerNames.contains(key.toLowerCase(Locale.ROOT)));
    }

    /** Whether a content type declares JSON in UTF-8. */
    public static boolean isJson(@Nullable String contentType) {
        return "application/json".equals(contentType)
                || (contentType != null
                        && JSON_CONTENT_TYPE.matcher(contentType).matches()
                        && !NON_UTF8_CHARSET.matcher(contentType).matches());
    }

    private Optional<JsonRedactor.Matches> find(Bytes payload, @Nullable String contentType) {
        if (!isJson(contentType)) {
            return Optional.empty();
        }
        try {
            return Optional.of(JsonRedactor.find(payload.array(), payloadPaths));
        } catch (JsonRedactor.InvalidJsonException _) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return texts().toString();
    }

    /** Whether any path points into the payload. */
    public boolean arePartOfThePayload() {
        return !payloadPaths.isEmpty();
    }
}
