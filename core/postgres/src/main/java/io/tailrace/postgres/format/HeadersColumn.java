package io.tailrace.postgres.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The content of a row's {@code headers} column, which is a JSON object. A member that is null is left out, and a number
 * or boolean counts as its text. The engine, the executors and the operations all read the column here, so a row has the
 * same headers whether it comes from the WAL or from its table.
 *
 * <p>The column is not parsed in SQL. PostgreSQL stores JSON that its own functions reject, such as an escaped NUL, and
 * its error message would quote the value.
 *
 * @param valid the members that pass the {@link HeaderRules}, in the row's order. Of two with one name, the first
 *     counts. There are none if they are too large together, or if the text cannot be read.
 * @param problems why the row is malformed, in the order found. They name headers, and never quote a value.
 * @param isReadable false if the JSON parser gave up, as it does on very deep nesting
 */
public record HeadersColumn(Map<String, Bytes> valid, List<String> problems, boolean isReadable) {

    private static final JsonFactory JSON = new JsonFactory();

    /** A longer text is too large even if every character is escaped. */
    public static final int MAX_CHARS = 8 * HeaderRules.MAX_BYTES;

    private static final Pattern UNPAIRED_SURROGATE = Pattern.compile("\\p{Cs}");

    private static final HeadersColumn NONE = new HeadersColumn(Map.of(), List.of(), true);

    /** Never throws. SQL NULL and JSON null both mean that the row has no headers. */
    public static HeadersColumn parse(@Nullable String json) {
        if (json == null) {
            return NONE;
        }
        if (json.length() > MAX_CHARS) {
            return refused(HeaderRules.TOO_LARGE);
        }
        List<String> problems = new ArrayList<>();
        try (JsonParser parser = JSON.createParser(json)) {
            JsonToken first = parser.nextToken();
            if (first == JsonToken.START_OBJECT) {
                return new HeadersColumn(readMembers(parser, problems), problems, true);
            }
            // Some ORMs write an unset JSON field as JSON null.
            return first == JsonToken.VALUE_NULL ? NONE : refused(HeaderRules.NOT_AN_OBJECT);
        } catch (IOException e) {
            problems.add(unreadable(e));
            return new HeadersColumn(Map.of(), problems, false);
        }
    }

    /** Like {@link #parse}, for UTF-8. It does not decode a text that is certain to be too large. */
    public static HeadersColumn parseUtf8(Bytes json) {
        return json.length() > 3 * MAX_CHARS ? refused(HeaderRules.TOO_LARGE) : parse(json.utf8());
    }

    /**
     * Returns every text whose name is the application's to choose, however large. Use it to show a row or to
     * find its secrets, and never to send it. Of a text that cannot be read, it returns the members before the error.
     */
    public static Headers everyString(@Nullable String json) {
        Headers.Builder headers = Headers.builder();
        try (JsonParser parser = JSON.createParser(json == null ? "" : json)) {
            boolean isObject = parser.nextToken() == JsonToken.START_OBJECT;
            while (isObject && nextMember(parser)) {
                String name = parser.currentName();
                String text = readText(parser);
                if (text != null && !name.isEmpty() && !HeaderName.isReserved(name)) {
                    headers.add(name, Bytes.utf8(text));
                }
            }
            return headers.build();
        } catch (IOException _) {
            return headers.build();
        }
    }

    /**
     * Returns all members, whatever their names and sizes.
     *
     * @throws IllegalArgumentException if the text is not an object, or a member is an object or an array
     */
    public static Map<String, String> asMap(@Nullable String json) {
        if (json == null) {
            return Map.of();
        }
        Map<String, String> members = new HashMap<>();
        try (JsonParser parser = JSON.createParser(json)) {
            JsonToken first = parser.nextToken();
            if (first != JsonToken.START_OBJECT && first != JsonToken.VALUE_NULL) {
                throw new IllegalArgumentException(HeaderRules.NOT_AN_OBJECT);
            }
            while (nextMember(parser)) {
                String name = parser.currentName();
                String text = readText(parser);
                if (text == null) {
                    throw new IllegalArgumentException("a header is an object or an array");
                }
                members.put(name, text);
            }
            return Map.copyOf(members);
        } catch (IOException e) {
            throw new IllegalArgumentException(unreadable(e));
        }
    }

    /** Whether there is a member with this name, also if it breaks a rule or the text after it cannot be read. */
    public static boolean has(String json, String name) {
        try (JsonParser parser = JSON.createParser(json)) {
            boolean isObject = parser.nextToken() == JsonToken.START_OBJECT;
            while (isObject && nextMember(parser)) {
                if (parser.currentName().equals(name)) {
                    return true;
                }
                parser.skipChildren();
            }
            return false;
        } catch (IOException _) {
            return false;
        }
    }

    /** Returns the valid members as the headers of a record. */
    public Headers toHeaders() {
        Headers.Builder headers = Headers.builder();
        valid.forEach(headers::add);
        return headers.build();
    }

    /** The exception's message would quote row data. */
    private static String unreadable(IOException e) {
        return "headers cannot be read: " + e.getClass().getSimpleName();
    }

    private static HeadersColumn refused(String problem) {
        return new HeadersColumn(Map.of(), List.of(problem), true);
    }

    private static Map<String, Bytes> readMembers(JsonParser parser, List<String> problems) throws IOException {
        HeaderRules rules = new HeaderRules();
        while (!rules.isTooLarge() && nextMember(parser)) {
            String name = parser.currentName();
            rules.add(name, readText(parser)).ifPresent(problems::add);
        }
        return rules.valid();
    }

    /** Moves to the value of the next member that is not null. Returns false at the end of the object. */
    private static boolean nextMember(JsonParser parser) throws IOException {
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            if (parser.nextToken() != JsonToken.VALUE_NULL) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns null for an object or an array. A text that was cut within an emoji ends in an unpaired surrogate, which
     * UTF-8 cannot encode, so that becomes the replacement character.
     */
    private static @Nullable String readText(JsonParser parser) throws IOException {
        if (parser.currentToken().isStructStart()) {
            parser.skipChildren();
            return null;
        }
        return UNPAIRED_SURROGATE.matcher(parser.getText()).replaceAll("\uFFFD");
    }
}
