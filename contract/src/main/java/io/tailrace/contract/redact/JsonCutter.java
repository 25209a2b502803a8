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
 * Finds and replaces secret values in JSON (RFC 8259), leaving all other bytes unchanged. It builds no tree, so
 * whitespace, escapes, large numbers and duplicate keys are preserved.
 *
 * <p>A value is secret, with all its children, if a path ends at it. A non-null value is also secret if its type does
 * not fit the path, such as an array where the path expects an object, because the secret could be anywhere in it.
 * Field names are compared after unescaping, and every duplicate is redacted. An instance scans one document.
 *
 * <p>Jackson is not used, because applications get this module with the client, which has no dependencies.
 */
final class JsonCutter {

    /** Deeper than realistic documents, yet safe from stack overflow. */
    private static final int DEEPEST = 1_000;

    private final byte[] in;
    private final BitSet cuts = new BitSet();
    private final Set<String> values = new LinkedHashSet<>();
    private int at;
    private int depth;

    private JsonCutter(byte[] in) {
        this.in = in;
    }

    /** Thrown if the input is not valid JSON or is nested too deeply. */
    static final class Unreadable extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /** A secret path and the number of its steps matched so far. */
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
     * The secrets found in a document.
     *
     * @param ranges one bit for each byte of a secret value; two values are never adjacent
     * @param values the secret strings and numbers; incomplete if there are more than {@link Veil#MOST_VALUES}
     */
    record Found(BitSet ranges, Set<String> values) {}

    static Found find(byte[] json, List<SecretPath> paths) throws Unreadable {
        requireUtf8(json);
        JsonCutter cutter = new JsonCutter(json);
        cutter.space();
        cutter.value(paths.stream().map(path -> new Lead(path, 0)).toList(), false);
        cutter.space();
        require(cutter.at == json.length);
        return new Found(cutter.cuts, cutter.values);
    }

    /** Returns a copy of the input with each range replaced. */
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

    /** Parsers differ on malformed UTF-8, so another parser could see a secret field name that this one misses. */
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

    /** Scans an object or an array. */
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

    /** Reads a field name and its colon, and returns the paths that match the field. */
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

    /** Reads a string. Returns the unescaped text if decoding is requested, otherwise an empty string. */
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

    /** Consumes the next byte if it is the expected one. */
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
