package io.tailrace.contract.redact;

import io.tailrace.contract.redact.SecretPath.Element;
import io.tailrace.contract.redact.SecretPath.Field;
import io.tailrace.contract.redact.SecretPath.Step;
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
 * Walks JSON (RFC 8259) byte by byte and notes where the secret values begin and end. It looks at no number and builds no tree, so that
 * what it does not cut stays as it is: duplicate keys (each is cut), numbers of any size, spaces, escapes.
 *
 * <p>At each value there are the paths that lead to it. One that ends here: the value is secret, with all below. One that cannot go on,
 * because it wants a field and this is an array or a text: the value is of a shape nobody foresaw, and the secret may be anywhere in it, so
 * that it is cut whole; {@code null} excepted. Field names are compared after their escapes are resolved. For one use.
 *
 * <p>It is not built on Jackson, because applications get this module with the client, which has no dependencies.
 */
final class JsonCutter {

    /** Deeper than any that is written by hand, and far from the end of a thread's stack. */
    private static final int DEEPEST = 1_000;

    private final byte[] in;
    private final BitSet cuts = new BitSet();
    private final Set<String> values = new LinkedHashSet<>();
    private int at;
    private int depth;

    private JsonCutter(byte[] in) {
        this.in = in;
    }

    /** It is not JSON, or deeper than anybody looks. */
    static final class Unreadable extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /** A path, and how many of its steps led here. */
    private record Lead(SecretPath path, int taken) {

        boolean ends() {
            return taken == path.steps().size();
        }

        Step next() {
            return path.steps().get(taken);
        }

        Lead further() {
            return new Lead(path, taken + 1);
        }
    }

    /**
     * Where the secrets stand.
     *
     * @param ranges a bit for each byte of a secret value; two values never touch
     * @param values the texts and numbers in them; incomplete if there are more than {@link Veil#MOST_VALUES}
     */
    record Found(BitSet ranges, Set<String> values) {}

    /** @throws Unreadable when no path can be applied */
    static Found find(byte[] json, List<SecretPath> paths) throws Unreadable {
        requireUtf8(json);
        JsonCutter cutter = new JsonCutter(json);
        cutter.space();
        cutter.value(paths.stream().map(path -> new Lead(path, 0)).toList(), false);
        cutter.space();
        require(cutter.at == json.length);
        return new Found(cutter.cuts, cutter.values);
    }

    /** The same bytes, with others in the place of each range. */
    static byte[] replace(byte[] in, BitSet ranges, byte[] by) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(in.length);
        int from = 0;
        for (int start = ranges.nextSetBit(0); start >= 0; start = ranges.nextSetBit(from)) {
            out.write(in, from, start - from);
            out.writeBytes(by);
            from = ranges.nextClearBit(start);
        }
        out.write(in, from, in.length - from);
        return out.toByteArray();
    }

    /** A name in bytes that are no UTF-8 might be read as a secret's name by one reader and not by another. */
    private static void requireUtf8(byte[] json) throws Unreadable {
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(json));
        } catch (CharacterCodingException notUtf8) {
            throw new Unreadable();
        }
    }

    private boolean isSecret(List<Lead> leads) throws Unreadable {
        byte first = peek();
        if (leads.isEmpty() || first == 'n') {
            return false;
        }
        for (Lead lead : leads) {
            boolean leadsOn = !lead.ends() && (lead.next() instanceof Field ? first == '{' : first == '[');
            if (!leadsOn) {
                return true;
            }
        }
        return false;
    }

    private void value(List<Lead> leads, boolean inSecret) throws Unreadable {
        int start = at;
        if (isSecret(leads)) {
            value(List.of(), true);
            cuts.set(start, at);
            return;
        }
        boolean collects = inSecret && values.size() <= Veil.MOST_VALUES;
        switch (peek()) {
            case '{' -> container('}', leads, inSecret);
            case '[' -> container(']', leads, inSecret);
            case '"' -> {
                String text = string(collects);
                if (collects) {
                    values.add(raw(start + 1, at - 1));
                    values.add(text);
                }
            }
            case 't' -> literal("true");
            case 'f' -> literal("false");
            case 'n' -> literal("null");
            default -> {
                number();
                if (collects) {
                    values.add(raw(start, at));
                    values.add(Double.toString(Double.parseDouble(raw(start, at))));
                }
            }
        }
    }

    /** Walks an object or an array. */
    private void container(char close, List<Lead> leads, boolean inSecret) throws Unreadable {
        require(++depth <= DEEPEST);
        at++;
        space();
        for (int index = 0; !skip(close); index++) {
            require(index == 0 || skip(','));
            space();
            value(close == '}' ? intoField(leads) : intoElement(leads, index), inSecret);
            space();
        }
        depth--;
    }

    /** Reads a field's name and its colon. */
    private List<Lead> intoField(List<Lead> leads) throws Unreadable {
        String name = string(!leads.isEmpty());
        space();
        require(skip(':'));
        space();
        return follow(leads, step -> step instanceof Field field && field.takes(name));
    }

    private static List<Lead> intoElement(List<Lead> leads, int index) {
        return follow(leads, step -> step instanceof Element element && element.takes(index));
    }

    private static List<Lead> follow(List<Lead> leads, Predicate<Step> matches) {
        if (leads.isEmpty()) {
            return leads;
        }
        return leads.stream()
                .filter(lead -> matches.test(lead.next()))
                .map(Lead::further)
                .toList();
    }

    /** Reads a string. Returns its text without escapes if that is wanted, else an empty text. */
    private String string(boolean isWanted) throws Unreadable {
        require(skip('"'));
        StringBuilder text = isWanted ? new StringBuilder() : null;
        int from = at;
        for (byte next = peek(); next != '"'; next = peek()) {
            require(next < 0 || next >= ' ');
            int end = at++;
            if (next == '\\') {
                char escaped = escape();
                if (text != null) {
                    text.append(raw(from, end)).append(escaped);
                }
                from = at;
            }
        }
        at++;
        return text == null ? "" : text.append(raw(from, at - 1)).toString();
    }

    private char escape() throws Unreadable {
        if (skip('u')) {
            for (int i = 0; i < 4; i++, at++) {
                require(HexFormat.isHexDigit(peek()));
            }
            return (char) HexFormat.fromHexDigits(raw(at - 4, at));
        }
        int index = "\"\\/bfnrt".indexOf(peek());
        require(index >= 0);
        at++;
        return "\"\\/\b\f\n\r\t".charAt(index);
    }

    private void number() throws Unreadable {
        skip('-');
        if (!skip('0')) {
            digits();
        }
        if (skip('.')) {
            digits();
        }
        if (skip('e') || skip('E')) {
            if (!skip('+')) {
                skip('-');
            }
            digits();
        }
    }

    private void digits() throws Unreadable {
        int start = at;
        while (at < in.length && in[at] >= '0' && in[at] <= '9') {
            at++;
        }
        require(at > start);
    }

    private void literal(String word) throws Unreadable {
        for (int i = 0; i < word.length(); i++) {
            require(skip(word.charAt(i)));
        }
    }

    private void space() {
        while (at < in.length && (in[at] == ' ' || in[at] == '\n' || in[at] == '\r' || in[at] == '\t')) {
            at++;
        }
    }

    private byte peek() throws Unreadable {
        require(at < in.length);
        return in[at];
    }

    /** Passes the next byte if it is this one. */
    private boolean skip(char wanted) {
        boolean found = at < in.length && in[at] == wanted;
        at += found ? 1 : 0;
        return found;
    }

    private static void require(boolean isValid) throws Unreadable {
        if (!isValid) {
            throw new Unreadable();
        }
    }

    private String raw(int from, int to) {
        return new String(in, from, to - from, StandardCharsets.UTF_8);
    }
}
