package io.tailrace.operations.search;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.operations.TypedText;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What a person has typed into a search, as a test for table rows and for records. Immutable. */
final class SearchText {

    private static final Pattern ROW_ID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
    private static final Pattern TRACE =
            Pattern.compile("(?:\\p{XDigit}{2}-)?(\\p{XDigit}{32})(?:-\\p{XDigit}{16}-.*)?");

    /** Where the trace id begins in a {@code traceparent}. */
    private static final int TRACE_ID_OFFSET = 3;

    private static final List<HeaderName> FIELDS =
            List.of(HeaderName.CE_PARTITIONKEY, HeaderName.CE_CORRELATIONID, HeaderName.CE_CAUSATIONID);

    final String text;

    /** Blanks at the ends are usually pasted by accident, but a key may have them. */
    final List<String> spellings;

    private final Optional<String> traceId;

    /** @throws IllegalArgumentException with a message for the operator */
    SearchText(String typed) {
        if (TypedText.trim(typed).isEmpty() || typed.indexOf(0) >= 0) {
            throw new IllegalArgumentException("Search for an ordering key, a row id, a correlation id or a trace id.");
        }
        this.text = TypedText.trim(typed);
        this.spellings = TypedText.spellings(typed);
        this.traceId = Optional.of(TRACE.matcher(text))
                .filter(Matcher::matches)
                .map(found -> found.group(1).toLowerCase(Locale.ROOT));
    }

    /** Is stricter than {@link UUID#fromString}, which would take the key {@code 1-2-3-4-5}. */
    static Optional<UUID> uuid(String text) {
        return Optional.of(text).filter(ROW_ID.asMatchPredicate()).map(UUID::fromString);
    }

    Condition condition() {
        return Stream.concat(
                        spellings.stream()
                                .map(each -> Condition.of(
                                        "ordering_key = ? OR correlation_id = ? OR causation_id = ?",
                                        each,
                                        each,
                                        each)),
                        traceId.stream().map(id -> Condition.of("traceparent LIKE ?", "__-" + id + "%")))
                .reduce(Condition::or)
                .orElseThrow();
    }

    /** Selects the keys that contain the text's words in this order, in any case. */
    Condition similarKeys() {
        String pattern = new NamePattern("*" + text.replaceAll("[\\s_:/-]+", "*") + "*").like();
        // The collation C folds only ASCII, but several times faster than the others.
        return Condition.of("lower(ordering_key COLLATE \"C\") LIKE lower(? COLLATE \"C\")", pattern);
    }

    /** @param header returns an empty text for a missing header */
    boolean matches(Function<HeaderName, String> header) {
        for (HeaderName field : FIELDS) {
            if (spellings.contains(header.apply(field))) {
                return true;
            }
        }
        return traceId.isPresent() && header.apply(HeaderName.TRACEPARENT).startsWith(traceId.get(), TRACE_ID_OFFSET);
    }
}
