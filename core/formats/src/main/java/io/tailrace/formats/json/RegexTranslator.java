package io.tailrace.formats.json;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites a regular expression of ECMA-262 so that it means the same to the JDK and to RE2/J. Unchanged, {@code $} would
 * match before a last line feed, {@code \s} would lack Unicode's spaces, and {@code [} would begin a class within a class.
 */
final class RegexTranslator {

    /** RE2/J writes out each repetition, and refuses counts above this. */
    private static final int MAX_RE2_SIZE = 1_000;

    private static final int MAX_GROUP_DEPTH = 100;

    /** The first and last character of each range. */
    private static final int[] SPACES = {
        0x9, 0xD, 0x20, 0x20, 0xA0, 0xA0, 0x1680, 0x1680, 0x2000, 0x200A, 0x2028, 0x2029, 0x202F, 0x202F, 0x205F,
        0x205F, 0x3000, 0x3000, 0xFEFF, 0xFEFF
    };

    private static final String EVERYTHING = "\\x{0}-\\x{10ffff}";

    /** The JDK's own {@code \b} takes letters beyond ASCII for parts of words. */
    private static final String BOUNDARY = "(?:(?<=\\w)(?!\\w)|(?<!\\w)(?=\\w))";

    private static final Map<String, String> PROPERTIES = Map.ofEntries(
            Map.entry("Letter", "L"),
            Map.entry("Cased_Letter", "LC"),
            Map.entry("Lowercase_Letter", "Ll"),
            Map.entry("Uppercase_Letter", "Lu"),
            Map.entry("Mark", "M"),
            Map.entry("Number", "N"),
            Map.entry("Decimal_Number", "Nd"),
            Map.entry("digit", "Nd"),
            Map.entry("Punctuation", "P"),
            Map.entry("Symbol", "S"),
            Map.entry("Currency_Symbol", "Sc"),
            Map.entry("Separator", "Z"),
            Map.entry("Space_Separator", "Zs"),
            Map.entry("Control", "Cc"),
            Map.entry("Alphabetic", "IsAlphabetic"),
            Map.entry("Lowercase", "IsLowercase"),
            Map.entry("Uppercase", "IsUppercase"),
            Map.entry("White_Space", "IsWhite_Space"),
            Map.entry("Any", "all"));

    private static final Pattern COUNT = Pattern.compile("\\{([0-9]{1,9})(?:,([0-9]{0,9}))?}");
    private static final Pattern GROUP_NAME = Pattern.compile("<([\\p{L}_$][\\p{L}\\p{N}_$]*)>");
    private static final Pattern LOOK_AROUND = Pattern.compile("<?[=!]");
    private static final Pattern FLAGS = Pattern.compile("\\^?\\(\\?([is]+)\\)");
    private static final Pattern PROPERTY = Pattern.compile("\\{(?:General_Category=|gc=)?([A-Za-z_=]+)}");
    private static final Pattern TWO_HEX = Pattern.compile("([0-9A-Fa-f]{2})");
    private static final Pattern FOUR_HEX = Pattern.compile("([0-9A-Fa-f]{4})");
    private static final Pattern BRACED_HEX = Pattern.compile("\\{0*([0-9A-Fa-f]{1,5}|10[0-9A-Fa-f]{4})}");
    private static final Pattern LOW_SURROGATE = Pattern.compile("\\\\u([Dd][C-Fc-f][0-9A-Fa-f]{2})");
    private static final Pattern LETTER = Pattern.compile("([A-Za-z])");
    private static final Pattern GROUP_NUMBER = Pattern.compile("[1-9][0-9]*");

    private final String pattern;
    private final Matcher ahead;
    private final StringBuilder out = new StringBuilder();
    private final Map<String, Integer> groupNumbers = new HashMap<>();

    /** The size at the start of each open group. */
    private final Deque<Long> openGroups = new ArrayDeque<>();

    private int position;
    private int groups;

    /** The number of atoms with all repetitions written out, and that of the last atom or group. */
    private long size;

    private long lastSize;
    private boolean needsBacktracking;
    private boolean hasExtensions;
    private boolean dotMatchesAll;

    private RegexTranslator(String pattern) {
        this.pattern = pattern;
        this.ahead = COUNT.matcher(pattern);
    }

    /** @throws IllegalArgumentException for the faults that the JDK's parser would not find in the result */
    static RegexTranslator translate(String pattern) {
        RegexTranslator translator = new RegexTranslator(pattern);
        translator.readFlags();
        while (translator.position < pattern.length()) {
            translator.readTerm();
        }
        return translator;
    }

    String text() {
        return out.toString();
    }

    boolean suitsRe2() {
        return !needsBacktracking && size <= MAX_RE2_SIZE;
    }

    /** Whether it has {@code (?i)}, {@code (?s)}, {@code \A} or {@code \z}, which schemas for Java and Go often have. */
    boolean hasExtensions() {
        return hasExtensions;
    }

    /** Flags can only stand at the beginning, and so apply to the whole pattern. */
    private void readFlags() {
        if (take(FLAGS)) {
            hasExtensions = true;
            dotMatchesAll = ahead.group(1).contains("s");
            // The two matchers fold the case of some letters differently.
            needsBacktracking = ahead.group(1).contains("i");
            operator((needsBacktracking ? "(?iu)" : "") + (pattern.startsWith("^") ? "^" : ""));
        }
    }

    private void readTerm() {
        if (take(COUNT)) {
            int least = Integer.parseInt(ahead.group(1));
            String upper = ahead.group(2);
            boolean hasMost = upper != null && !upper.isEmpty();
            int most = hasMost ? Integer.parseInt(upper) : least;
            repeat("{" + least + (upper == null ? "" : hasMost ? "," + most : ",") + "}", most);
            return;
        }
        int next = next();
        switch (next) {
            case '*', '+', '?' -> repeat(Character.toString(next), 1);
            case '^', '|' -> operator(Character.toString(next));
            case '$' -> operator("\\z");
            case '.' -> atom(dotMatchesAll ? "[" + EVERYTHING + "]" : "[^\\n\\r\\x{2028}\\x{2029}]");
            case '[' -> atom(readClass());
            case '(' -> openGroup();
            case ')' -> closeGroup();
            case '\\' -> readEscape();
            default -> atom(literal(next));
        }
    }

    private void atom(String text) {
        out.append(text);
        size++;
        lastSize = 1;
    }

    private void operator(String text) {
        out.append(text);
        size++;
        lastSize = 0;
    }

    private void repeat(String quantifier, long most) {
        if (lastSize == 0) {
            throw new IllegalArgumentException("there is nothing to repeat at character " + position);
        }
        out.append(quantifier).append(skip('?') ? "?" : "");
        size += Math.min(lastSize, MAX_RE2_SIZE) * Math.max(most - 1, 0);
        lastSize = 0;
    }

    private void openGroup() {
        String opening = "(";
        if (!skip('?')) {
            groups++;
        } else if (take(GROUP_NAME)) {
            groupNumbers.put(ahead.group(1), ++groups);
        } else if (skip(':')) {
            opening = "(?:";
        } else if (take(LOOK_AROUND)) {
            opening = "(?" + ahead.group();
            needsBacktracking = true;
        } else {
            throw new IllegalArgumentException("the group at character " + position + " is of an unknown kind");
        }
        if (openGroups.size() == MAX_GROUP_DEPTH) {
            throw new IllegalArgumentException("its groups are nested too deeply");
        }
        openGroups.push(size);
        operator(opening);
    }

    private void closeGroup() {
        if (openGroups.isEmpty()) {
            throw new IllegalArgumentException("the ) at character " + position + " closes no group");
        }
        out.append(')');
        lastSize = size - openGroups.pop();
    }

    private void readEscape() {
        if (take(GROUP_NUMBER)) {
            needsBacktracking = true;
            atom("(?:\\" + ahead.group() + ")");
        } else if (skip('k')) {
            Integer number = take(GROUP_NAME) ? groupNumbers.get(ahead.group(1)) : null;
            if (number == null) {
                throw new IllegalArgumentException("\\k names no earlier group");
            }
            needsBacktracking = true;
            atom("(?:\\" + number + ")");
        } else if (skip('b') || skip('B')) {
            needsBacktracking = true;
            operator(pattern.charAt(position - 1) == 'b' ? BOUNDARY : "(?!" + BOUNDARY + ")");
        } else if (skip('A') || skip('z')) {
            hasExtensions = true;
            operator("\\" + pattern.charAt(position - 1));
        } else {
            String set = readSet();
            atom(set.isEmpty() ? literal(readEscapedCharacter()) : "[" + set + "]");
        }
    }

    private String readClass() {
        boolean isNegated = skip('^');
        StringBuilder members = new StringBuilder();
        int rangeStart = -1;
        while (!skip(']')) {
            boolean isRange = rangeStart >= 0 && !pattern.startsWith("-]", position) && skip('-');
            boolean isEscape = skip('\\');
            String set = isEscape ? readSet() : "";
            if (!set.isEmpty()) {
                members.append(isRange ? literal('-') : "").append(set);
                rangeStart = -1;
                continue;
            }
            int character = !isEscape ? next() : skip('b') ? '\b' : readEscapedCharacter();
            members.append(isRange ? "-" : "").append(literal(character));
            rangeStart = isRange ? -1 : character;
        }
        return members.isEmpty()
                ? (isNegated ? "[" : "[^") + EVERYTHING + "]"
                : (isNegated ? "[^" : "[") + members + "]";
    }

    /** Reads the rest of an escape that stands for several characters, as members of a class; empty for any other. */
    private String readSet() {
        if (skip('d') || skip('D') || skip('w') || skip('W')) {
            return "\\" + pattern.charAt(position - 1);
        }
        if (skip('s') || skip('S')) {
            return spaces(pattern.charAt(position - 1) == 'S');
        }
        if (skip('p') || skip('P')) {
            char letter = pattern.charAt(position - 1);
            String name = require(PROPERTY);
            // RE2/J has other tables of Unicode than the JDK.
            needsBacktracking = true;
            return "\\" + letter + "{" + PROPERTIES.getOrDefault(name, name) + "}";
        }
        return "";
    }

    private int readEscapedCharacter() {
        int escaped = next();
        return switch (escaped) {
            case 't' -> '\t';
            case 'n' -> '\n';
            case 'v' -> 0xB;
            case 'f' -> '\f';
            case 'r' -> '\r';
            case '0' -> 0;
            case 'c' -> require(LETTER).charAt(0) % 32;
            case 'x' -> Integer.parseInt(require(TWO_HEX), 16);
            case 'u' -> {
                int unit = Integer.parseInt(take(BRACED_HEX) ? ahead.group(1) : require(FOUR_HEX), 16);
                yield unit <= Character.MAX_VALUE && Character.isHighSurrogate((char) unit) && take(LOW_SURROGATE)
                        ? Character.toCodePoint((char) unit, (char) Integer.parseInt(ahead.group(1), 16))
                        : unit;
            }
            default -> {
                if (isAsciiLetterOrDigit(escaped)) {
                    throw new IllegalArgumentException("\\" + Character.toString(escaped) + " is no escape");
                }
                yield escaped;
            }
        };
    }

    private static String spaces(boolean isNegated) {
        StringBuilder ranges = new StringBuilder();
        int from = 0;
        for (int i = 0; i < SPACES.length; i += 2) {
            ranges.append(isNegated ? range(from, SPACES[i] - 1) : range(SPACES[i], SPACES[i + 1]));
            from = SPACES[i + 1] + 1;
        }
        return ranges + (isNegated ? range(from, Character.MAX_CODE_POINT) : "");
    }

    private static String range(int first, int last) {
        return literal(first) + "-" + literal(last);
    }

    private static String literal(int character) {
        return isAsciiLetterOrDigit(character)
                ? Character.toString(character)
                : "\\x{" + Integer.toHexString(character) + "}";
    }

    private static boolean isAsciiLetterOrDigit(int character) {
        return character < 0x80 && Character.isLetterOrDigit(character);
    }

    private int next() {
        if (position == pattern.length()) {
            throw new IllegalArgumentException("it ends within a class or an escape");
        }
        int character = pattern.codePointAt(position);
        position += Character.charCount(character);
        return character;
    }

    private boolean skip(char expected) {
        boolean found = position < pattern.length() && pattern.charAt(position) == expected;
        position += found ? 1 : 0;
        return found;
    }

    /** Consumes what follows if it matches, and leaves its groups in {@link #ahead}. */
    private boolean take(Pattern expected) {
        boolean found =
                ahead.usePattern(expected).region(position, pattern.length()).lookingAt();
        position = found ? ahead.end() : position;
        return found;
    }

    private String require(Pattern expected) {
        if (!take(expected)) {
            throw new IllegalArgumentException("the escape at character " + position + " is incomplete");
        }
        return ahead.group(1);
    }
}
