package io.tailrace.contract.redact;

import io.tailrace.contract.redact.SecretPath.Contents;
import io.tailrace.contract.redact.SecretPath.Element;
import io.tailrace.contract.redact.SecretPath.Field;
import io.tailrace.contract.redact.SecretPath.PathStep;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds and replaces secret values in JSON (RFC 8259), leaving all other bytes unchanged. It builds no tree, so
 * whitespace, escapes, large numbers and duplicate keys are preserved.
 *
 * <p>A value is secret, with all its children, if a path ends at it. A non-null value is also secret if its type does
 * not fit the path, such as an array where the path expects an object, because the secret could be anywhere in it.
 * Field names are compared after unescaping, and every duplicate is redacted. An instance scans one document.
 *
 * <p>Jackson is not used, because applications get this module with the client, which has no dependencies.
 */
final class JsonRedactor {

    /** Deeper than realistic documents, yet safe from stack overflow. */
    private static final int MAX_DEPTH = 1_000;

    private final byte[] in;
    private final BitSet secretRanges = new BitSet();
    private final Set<String> values = new LinkedHashSet<>();
    private int position;
    private int depth;
    private boolean hasNull;
    private boolean hasExactNull;

    private JsonRedactor(byte[] in) {
        this.in = in;
    }

    /** Thrown if the input is not valid JSON or is nested too deeply. */
    static final class InvalidJsonException extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /**
     * A secret path and the number of its steps matched so far.
     *
     * @param isExact whether each of those fields was spelled as in the path
     */
    private record PathCursor(SecretPath path, int matchedSteps, boolean isExact) {

        boolean isComplete() {
            return matchedSteps == path.steps().size();
        }

        PathStep next() {
            return path.steps().get(matchedSteps);
        }

        /** Whether the next step leads into a value that begins with this byte. */
        boolean fits(byte first) {
            return switch (next()) {
                case Field _ -> first == '{';
                case Element _ -> first == '[';
                case Contents _ -> true;
            };
        }

        PathCursor advance(String name) {
            boolean differs = switch (next()) {
                case Field field -> field.name() != null && !name.equals(field.name());
                case Element _, Contents _ -> false;
            };
            return new PathCursor(path, matchedSteps + 1, isExact && !differs);
        }
    }

    /**
     * The secrets found in a document.
     *
     * @param ranges one bit for each byte of a secret value; two values are never adjacent
     * @param values the secret strings and numbers; incomplete if there are more than {@link SecretMask#MAX_VALUES}
     * @param hasNull whether null stands where a secret could have been
     * @param hasExactNull the same, under the exact names of its path
     */
    record Matches(BitSet ranges, Set<String> values, boolean hasNull, boolean hasExactNull) {}

    static Matches find(byte[] json, List<SecretPath> paths) throws InvalidJsonException {
        requireUtf8(json);
        JsonRedactor redactor = new JsonRedactor(json);
        redactor.skipWhitespace();
        redactor.scanValue(
                paths.stream().map(path -> new PathCursor(path, 0, true)).toList(), false);
        redactor.skipWhitespace();
        require(redactor.position == json.length);
        return new Matches(redactor.secretRanges, redactor.values, redactor.hasNull, redactor.hasExactNull);
    }

    /** Returns a copy of the input with each range replaced. */
    static byte[] replace(byte[] in, BitSet ranges, byte[] replacement) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(in.length);
        int from = 0;
        for (int start = ranges.nextSetBit(0); start >= 0; start = ranges.nextSetBit(from)) {
            out.write(in, from, start - from);
            out.writeBytes(replacement);
            from = ranges.nextClearBit(start);
        }
        out.write(in, from, in.length - from);
        return out.toByteArray();
    }

    /** Parsers differ on malformed UTF-8, so another parser could see a secret field name that this one misses. */
    private static void requireUtf8(byte[] json) throws InvalidJsonException {
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(json));
        } catch (CharacterCodingException _) {
            throw new InvalidJsonException();
        }
    }

    private boolean isSecret(List<PathCursor> cursors) throws InvalidJsonException {
        byte first = peek();
        if (cursors.isEmpty() || first == 'n') {
            return false;
        }
        for (PathCursor cursor : cursors) {
            boolean canDescend = !cursor.isComplete() && cursor.fits(first);
            if (!canDescend) {
                return true;
            }
        }
        return false;
    }

    private void scanValue(List<PathCursor> cursors, boolean inSecret) throws InvalidJsonException {
        int start = position;
        if (isSecret(cursors)) {
            scanValue(List.of(), true);
            secretRanges.set(start, position);
            return;
        }
        boolean collects = inSecret && values.size() <= SecretMask.MAX_VALUES;
        switch (peek()) {
            case '{' -> scanContainer('}', cursors, inSecret);
            case '[' -> scanContainer(']', cursors, inSecret);
            case '"' -> {
                String text = readString(collects);
                if (collects) {
                    values.add(slice(start + 1, position - 1));
                    values.add(text);
                }
            }
            case 't' -> skipLiteral("true");
            case 'f' -> skipLiteral("false");
            case 'n' -> {
                hasNull |= !cursors.isEmpty();
                hasExactNull |= cursors.stream().anyMatch(PathCursor::isExact);
                skipLiteral("null");
            }
            default -> {
                skipNumber();
                if (collects) {
                    values.add(slice(start, position));
                    values.add(Double.toString(Double.parseDouble(slice(start, position))));
                }
            }
        }
    }

    /** Scans an object or an array. */
    private void scanContainer(char close, List<PathCursor> cursors, boolean inSecret) throws InvalidJsonException {
        require(++depth <= MAX_DEPTH);
        position++;
        skipWhitespace();
        for (int index = 0; !skip(close); index++) {
            require(index == 0 || skip(','));
            skipWhitespace();
            scanValue(close == '}' ? enterField(cursors) : enterElement(cursors, index), inSecret);
            skipWhitespace();
        }
        depth--;
    }

    /** Reads a field name and its colon, and returns the paths that match the field. */
    private List<PathCursor> enterField(List<PathCursor> cursors) throws InvalidJsonException {
        String name = readString(!cursors.isEmpty());
        skipWhitespace();
        require(skip(':'));
        skipWhitespace();
        return follow(cursors, name, step -> switch (step) {
            case Field field -> field.matches(name);
            case Element _ -> false;
            case Contents _ -> true;
        });
    }

    private static List<PathCursor> enterElement(List<PathCursor> cursors, int index) {
        return follow(cursors, "", step -> switch (step) {
            case Field _ -> false;
            case Element element -> element.matches(index);
            case Contents _ -> true;
        });
    }

    private static List<PathCursor> follow(List<PathCursor> cursors, String name, Predicate<PathStep> matches) {
        if (cursors.isEmpty()) {
            return cursors;
        }
        return cursors.stream()
                .filter(cursor -> matches.test(cursor.next()))
                .map(cursor -> cursor.advance(name))
                .toList();
    }

    /** Reads a string. Returns the unescaped text if decoding is requested, otherwise an empty string. */
    private String readString(boolean decode) throws InvalidJsonException {
        require(skip('"'));
        StringBuilder text = decode ? new StringBuilder() : null;
        int from = position;
        for (byte next = peek(); next != '"'; next = peek()) {
            require(next < 0 || next >= ' ');
            int end = position++;
            if (next == '\\') {
                char escaped = readEscape();
                if (text != null) {
                    text.append(slice(from, end)).append(escaped);
                }
                from = position;
            }
        }
        position++;
        return text == null ? "" : text.append(slice(from, position - 1)).toString();
    }

    private char readEscape() throws InvalidJsonException {
        if (skip('u')) {
            for (int i = 0; i < 4; i++, position++) {
                require(HexFormat.isHexDigit(peek()));
            }
            return (char) HexFormat.fromHexDigits(slice(position - 4, position));
        }
        int index = "\"\\/bfnrt".indexOf(peek());
        require(index >= 0);
        position++;
        return "\"\\/\b\f\n\r\t".charAt(index);
    }

    private void skipNumber() throws InvalidJsonException {
        skip('-');
        if (!skip('0')) {
            skipDigits();
        }
        if (skip('.')) {
            skipDigits();
        }
        if (skip('e') || skip('E')) {
            if (!skip('+')) {
                skip('-');
            }
            skipDigits();
        }
    }

    private void skipDigits() throws InvalidJsonException {
        int start = position;
        while (position < in.length && in[position] >= '0' && in[position] <= '9') {
            position++;
        }
        require(position > start);
    }

    private void skipLiteral(String word) throws InvalidJsonException {
        for (int i = 0; i < word.length(); i++) {
            require(skip(word.charAt(i)));
        }
    }

    private void skipWhitespace() {
        while (position < in.length
                && (in[position] == ' ' || in[position] == '\n' || in[position] == '\r' || in[position] == '\t')) {
            position++;
        }
    }

    private byte peek() throws InvalidJsonException {
        require(position < in.length);
        return in[position];
    }

    /** Consumes the next byte if it is the expected one. */
    private boolean skip(char expected) {
        boolean found = position < in.length && in[position] == expected;
        position += found ? 1 : 0;
        return found;
    }

    private static void require(boolean isValid) throws InvalidJsonException {
        if (!isValid) {
            throw new InvalidJsonException();
        }
    }

    private String slice(int from, int to) {
        return new String(in, from, to - from, StandardCharsets.UTF_8);
    }
}
