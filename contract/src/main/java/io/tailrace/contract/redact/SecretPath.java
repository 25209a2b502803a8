package io.tailrace.contract.redact;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A parsed path to a secret payload field or custom header.
 *
 * <p>Payload examples: {@code customer.card}, {@code items[*].card}, {@code [0].token}, {@code people.*.pin}, {@code
 * "a.b".c}. Header examples: {@code headers.api-key}, {@code headers.*}. A payload field named {@code headers} is
 * written {@code $.headers}.
 *
 * @param text the path as configured
 * @param steps the steps from the payload root; empty for the whole payload
 * @param header the lower-case header name, or {@value #ANY} for all; null for a payload path
 */
record SecretPath(String text, List<Step> steps, @Nullable String header) {

    static final String ANY = "*";

    private static final String HEADERS = "headers";

    /** One step of a path: an object field or an array element. */
    sealed interface Step {}

    /**
     * Selects an object field.
     *
     * @param name null for all fields
     */
    record Field(@Nullable String name, boolean inAnyCase) implements Step {
        boolean takes(String field) {
            return name == null || name.equals(field) || (inAnyCase && name.equalsIgnoreCase(field));
        }
    }

    /**
     * Selects an array element.
     *
     * @param index zero-based; -1 for all elements
     */
    record Element(int index) implements Step {
        static final int EVERY = -1;

        boolean takes(int element) {
            return index == EVERY || index == element;
        }
    }

    SecretPath {
        steps = List.copyOf(steps);
    }

    /** Returns the path to a header within the JSON object of a row's headers. */
    static SecretPath intoHeaders(String header) {
        return new SecretPath(header, List.of(new Field(header.equals(ANY) ? null : header, true)), null);
    }

    /** @throws IllegalArgumentException if the syntax is invalid */
    static SecretPath parse(String text) {
        return new Reader(text).path();
    }

    private static final class Reader {

        private final String text;
        private final List<Step> steps = new ArrayList<>();
        private int at;

        Reader(String text) {
            this.text = text;
        }

        SecretPath path() {
            if (text.equals("$")) {
                return new SecretPath(text, List.of(), null);
            }
            boolean isPayload = text.startsWith("$.") || text.startsWith("$[");
            at = isPayload ? 1 : 0;
            if (at == 0 && !text.startsWith("[")) {
                field();
            }
            while (at < text.length()) {
                switch (text.charAt(at)) {
                    case '.' -> {
                        at++;
                        field();
                    }
                    case '[' -> element();
                    default -> throw wrong("expected '.' or '[' at character " + (at + 1));
                }
            }
            return !isPayload && isHeaders(steps.get(0)) ? header() : new SecretPath(text, steps, null);
        }

        private boolean isHeaders(Step first) {
            return first instanceof Field field && HEADERS.equals(field.name()) && !text.startsWith("\"");
        }

        private SecretPath header() {
            if (steps.size() != 2 || !(steps.get(1) instanceof Field field)) {
                throw wrong("write headers.<name> for one header, headers.* for all, or $.headers for a payload field");
            }
            String name = field.name();
            return new SecretPath(text, List.of(), name == null ? ANY : name.toLowerCase(Locale.ROOT));
        }

        private void field() {
            if (at < text.length() && text.charAt(at) == '"') {
                int end = text.indexOf('"', at + 1);
                if (end < 0) {
                    throw wrong("a quotation mark is not closed");
                }
                steps.add(new Field(text.substring(at + 1, end), false));
                at = end + 1;
                return;
            }
            int start = at;
            while (at < text.length() && ".[]\"".indexOf(text.charAt(at)) < 0) {
                at++;
            }
            String name = text.substring(start, at);
            if (name.isBlank() || !name.equals(name.strip())) {
                throw wrong(
                        "a field name is empty, or starts or ends with a space; put such a name in quotation marks");
            }
            steps.add(new Field(name.equals(ANY) ? null : name, false));
        }

        private void element() {
            int end = text.indexOf(']', at);
            String index = end < 0 ? "" : text.substring(at + 1, end);
            if (index.equals(ANY)) {
                steps.add(new Element(Element.EVERY));
            } else if (index.matches("\\d{1,9}")) {
                steps.add(new Element(Integer.parseInt(index)));
            } else {
                throw wrong("write array elements as [0] or [*]");
            }
            at = end + 1;
        }

        private IllegalArgumentException wrong(String why) {
            return new IllegalArgumentException("'%s' is not a valid secret path: %s".formatted(text, why));
        }
    }
}
