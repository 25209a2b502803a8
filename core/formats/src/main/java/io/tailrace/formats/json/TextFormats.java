package io.tailrace.formats.json;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.format.Format;
import com.networknt.schema.format.Formats;
import io.tailrace.formats.schema.Times;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;

/** Checks the formats that JSON Schema defines. Any other format, such as {@code int64}, checks nothing. */
final class TextFormats {

    /** More than any standard allows for a host or a mailbox. */
    private static final int SHORT = 320;

    private static final int LONG = 2_000;
    private static final int UNBOUNDED = Integer.MAX_VALUE;

    /** The most characters of each, because some of the validator's checks need quadratic time or a deep stack. */
    private static final Map<String, Integer> MAX_LENGTHS = Map.ofEntries(
            Map.entry("date-time", SHORT),
            Map.entry("date", SHORT),
            Map.entry("time", SHORT),
            Map.entry("duration", SHORT),
            Map.entry("email", SHORT),
            Map.entry("idn-email", SHORT),
            Map.entry("hostname", SHORT),
            Map.entry("idn-hostname", SHORT),
            Map.entry("ipv4", SHORT),
            Map.entry("ipv6", SHORT),
            Map.entry("uuid", SHORT),
            Map.entry("uri", UNBOUNDED),
            Map.entry("uri-reference", UNBOUNDED),
            Map.entry("iri", UNBOUNDED),
            Map.entry("iri-reference", UNBOUNDED),
            Map.entry("uri-template", LONG),
            Map.entry("json-pointer", LONG),
            Map.entry("relative-json-pointer", LONG),
            Map.entry("regex", LONG));

    private TextFormats() {}

    static Set<String> names() {
        return MAX_LENGTHS.keySet();
    }

    static BiPredicate<ExecutionContext, String> of(String name, SchemaContext schema) {
        Integer maxLength = MAX_LENGTHS.get(name);
        if (maxLength == null) {
            return (execution, text) -> true;
        }
        Format format = Formats.DEFAULT.stream()
                .filter(each -> each.getName().equals(name))
                .findFirst()
                .orElseThrow();
        BiPredicate<ExecutionContext, String> check =
                switch (name) {
                    case "date" -> (execution, text) -> Times.date(text) != null;
                    case "regex" -> (execution, text) -> Regex.isEcma(text);
                    default -> (execution, text) -> format.matches(execution, schema, text);
                };
        return (execution, text) -> text.length() <= maxLength && check.test(execution, text);
    }
}
