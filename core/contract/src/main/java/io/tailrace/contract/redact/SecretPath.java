package io.tailrace.contract.redact;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A parsed path to a secret payload field or custom header.
 *
 * <p>Payload examples: {@code customer.card}, {@code items[*].card}, {@code [0].token}, {@code people.*.pin}, {@code
 * "a.b".c}. Header examples: {@code headers.api-key}, {@code headers.*}. A payload field named "headers" is
 * written {@code $.headers}.
 *
 * @param text the path as configured
 * @param steps the steps from the payload root; empty for the whole payload
 * @param header the lower-case header name, or {@value #ANY} for all; null for a payload path
 */
record SecretPath(
        String text, List<PathStep> steps, @Nullable String header) {

    static final String ANY = "*";

    private static final String HEADERS = "headers";

    /** One step of a path: an object field or an array element. */
    sealed interface PathStep {}

    /**
     * Selects an object field.
     *
     * @param name null for all fields
     */
    record Field(@Nullable String name, boolean isHeader) implements PathStep {

        /** A payload's field also matches in another naming convention, such as {@code card_number} for {@code cardNumber}. */
        boolean matches(String field) {
            if (name == null) {
                return true;
            }
            if (isHeader) {
                return name.equalsIgnoreCase(field);
            }
            int own = 0;
            int other = 0;
            while (own < name.length() && name.regionMatches(true, own, field, other, 1)) {
                own = skipSeparators(name, own + 1);
                other = skipSeparators(field, other + 1);
            }
            return own == name.length() && other == field.length();
        }

        /** Is not applied to the first character, because {@code _id} is usually another field than {@code id}. */
        private static int skipSeparators(String text, int from) {
            int next = from;
            while (next < text.length() && (text.charAt(next) == '_' || text.charAt(next) == '-')) {
                next++;
            }
            return next;
        }
    }

    /** Selects all fields of an object and all elements of an array. Unlike other steps, it leaves a scalar visible. */
    record Contents() implements PathStep {}

    /**
     * Selects an array element.
     *
     * @param index zero-based; -1 for all elements
     */
    record Element(int index) implements PathStep {
        static final int ALL = -1;

        boolean matches(int element) {
            return index == ALL || index == element;
        }
    }

    SecretPath {
        steps = List.copyOf(steps);
    }

    /** Returns the path to a header within the JSON object of a row's headers. */
    static SecretPath forHeader(String header) {
        return new SecretPath(header, List.of(new Field(header.equals(ANY) ? null : header, true)), null);
    }

    /** Returns the path to all that this path's object or array contains. */
    SecretPath contents() {
        List<PathStep> longer = new ArrayList<>(steps);
        longer.add(new Contents());
        return new SecretPath(text, longer, null);
    }

    /** @throws IllegalArgumentException if the syntax is invalid */
    static SecretPath parse(String text) {
        return new PathParser(text).parsePath();
    }

    private static final class PathParser {

        private final String text;
        private final List<PathStep> steps = new ArrayList<>();
        private int position;

        PathParser(String text) {
            this.text = text;
        }

        SecretPath parsePath() {
            if (text.equals("$")) {
                return new SecretPath(text, List.of(), null);
            }
            boolean isPayload = text.startsWith("$.") || text.startsWith("$[");
            position = isPayload ? 1 : 0;
            if (position == 0 && !text.startsWith("[")) {
                parseField();
            }
            while (position < text.length()) {
                switch (text.charAt(position)) {
                    case '.' -> {
                        position++;
                        parseField();
                    }
                    case '[' -> parseElement();
                    default -> throw syntaxError("expected '.' or '[' at character " + (position + 1));
                }
            }
            return !isPayload && isHeaders(steps.get(0)) ? header() : new SecretPath(text, steps, null);
        }

        private boolean isHeaders(PathStep first) {
            return first instanceof Field field && HEADERS.equals(field.name()) && !text.startsWith("\"");
        }

        private SecretPath header() {
            if (steps.size() != 2 || !(steps.get(1) instanceof Field field)) {
                throw syntaxError(
                        "write headers.<name> for one header, headers.* for all, or $.headers for a payload field");
            }
            String name = field.name();
            return new SecretPath(text, List.of(), name == null ? ANY : name.toLowerCase(Locale.ROOT));
        }

        private void parseField() {
            if (position < text.length() && text.charAt(position) == '"') {
                int end = text.indexOf('"', position + 1);
                if (end < 0) {
                    throw syntaxError("a quotation mark is not closed");
                }
                steps.add(new Field(text.substring(position + 1, end), false));
                position = end + 1;
                return;
            }
            int start = position;
            while (position < text.length() && ".[]\"".indexOf(text.charAt(position)) < 0) {
                position++;
            }
            String name = text.substring(start, position);
            if (name.isBlank() || !name.equals(name.strip())) {
                throw syntaxError(
                        "a field name is empty, or starts or ends with a space; put such a name in quotation marks");
            }
            steps.add(new Field(name.equals(ANY) ? null : name, false));
        }

        private void parseElement() {
            int end = text.indexOf(']', position);
            String index = end < 0 ? "" : text.substring(position + 1, end);
            if (index.equals(ANY)) {
                steps.add(new Element(Element.ALL));
            } else if (index.matches("\\d{1,9}")) {
                steps.add(new Element(Integer.parseInt(index)));
            } else {
                throw syntaxError("write array elements as [0] or [*]");
            }
            position = end + 1;
        }

        private IllegalArgumentException syntaxError(String reason) {
            return new IllegalArgumentException("'%s' is not a valid secret path: %s".formatted(text, reason));
        }
    }
}
