package io.tailrace.formats.json;

import com.networknt.schema.utils.RFC5892;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks host names. The validator knows which characters a label may have (RFC 5892). This class adds the rules for
 * the whole name, and decodes Punycode itself, because the JDK's decoder refuses labels that IDNA 2008 allows.
 */
final class HostNames {

    private static final int MAX_LENGTH = 253;
    private static final String ENCODED = "xn--";
    private static final Pattern ASCII_LABEL = Pattern.compile("[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?");
    private static final Pattern SEPARATOR = Pattern.compile("[.\\u3002\\uFF0E\\uFF61]");
    private static final Pattern IGNORED = Pattern.compile(
            "[\\xAD\\u034F\\u180B-\\u180F\\u200B\\u2060-\\u2064\\uFE00-\\uFE0F\\uFEFF\\x{E0100}-\\x{E01EF}]");

    /** The only script whose labels are written in capitals. */
    private static final Pattern CHEROKEE = Pattern.compile("\\p{IsCherokee}++");

    private static final String PUNYCODE_DIGITS = "abcdefghijklmnopqrstuvwxyz0123456789";
    private static final int BASE = 36;
    private static final int MAX_THRESHOLD = 26;

    private HostNames() {}

    /** Unlike a host name, the domain of a mailbox may have any Punycode. */
    static boolean hasPlainLabels(String name) {
        return name.length() <= MAX_LENGTH && Stream.of(name.split("\\.", -1)).allMatch(ASCII_LABEL.asMatchPredicate());
    }

    static boolean isAscii(String name) {
        return isOnlyAscii(name) && isInternational(name);
    }

    static boolean isInternational(String name) {
        if (name.length() > MAX_LENGTH) {
            return false;
        }
        List<String> labels = new ArrayList<>();
        for (String written : SEPARATOR.split(name, -1)) {
            String mapped = mapped(written);
            boolean isAscii = isOnlyAscii(mapped);
            if (isAscii
                    ? !ASCII_LABEL.matcher(mapped).matches()
                    : SEPARATOR.matcher(mapped).find()) {
                return false;
            }
            boolean isEncoded = isAscii && mapped.startsWith(ENCODED);
            String label = isEncoded ? decode(mapped.substring(ENCODED.length())) : mapped;
            if ((isEncoded || !isAscii) && (isOnlyAscii(label) || !hasAllowedCharacters(label))) {
                return false;
            }
            labels.add(label);
        }
        return String.join(".", labels).length() <= MAX_LENGTH
                && (labels.stream().noneMatch(HostNames::hasRightToLeft)
                        || labels.stream().allMatch(HostNames::hasOneDirection));
    }

    /** Disregards case, width, composition and invisible characters, as UTS 46 does. The JDK lacks its full table. */
    private static String mapped(String label) {
        String composed = Normalizer.normalize(IGNORED.matcher(label).replaceAll(""), Normalizer.Form.NFKC);
        return CHEROKEE.matcher(composed.toLowerCase(Locale.ROOT))
                .replaceAll(letters -> letters.group().toUpperCase(Locale.ROOT));
    }

    /** The validator fills its tables at the first call, and another thread could read them half filled. */
    private static synchronized boolean hasAllowedCharacters(String label) {
        return RFC5892.isValid(label);
    }

    private static boolean isOnlyAscii(String text) {
        return text.chars().allMatch(character -> character < 0x80);
    }

    private static boolean hasRightToLeft(String label) {
        return has(label, Character.DIRECTIONALITY_RIGHT_TO_LEFT)
                || has(label, Character.DIRECTIONALITY_RIGHT_TO_LEFT_ARABIC)
                || has(label, Character.DIRECTIONALITY_ARABIC_NUMBER);
    }

    /** The rules 1 and 4 of RFC 5893; the validator has those for the characters within a label. */
    private static boolean hasOneDirection(String label) {
        byte first = Character.getDirectionality(label.codePointAt(0));
        boolean mixesDigits = has(label, Character.DIRECTIONALITY_ARABIC_NUMBER)
                && has(label, Character.DIRECTIONALITY_EUROPEAN_NUMBER);
        return !mixesDigits
                && (first == Character.DIRECTIONALITY_LEFT_TO_RIGHT
                        || first == Character.DIRECTIONALITY_RIGHT_TO_LEFT
                        || first == Character.DIRECTIONALITY_RIGHT_TO_LEFT_ARABIC);
    }

    private static boolean has(String label, byte direction) {
        return label.codePoints().anyMatch(character -> Character.getDirectionality(character) == direction);
    }

    /** Decodes Punycode with the parameters of RFC 3492; returns the empty text if it is invalid. */
    private static String decode(String encoded) {
        int delimiter = Math.max(encoded.lastIndexOf('-'), 0);
        StringBuilder label = new StringBuilder(encoded.substring(0, delimiter));
        int position = delimiter == 0 ? 0 : delimiter + 1;
        long character = 0x80;
        long index = 0;
        int bias = 72;
        while (position < encoded.length()) {
            long before = index;
            long weight = 1;
            for (int k = BASE; ; k += BASE) {
                int digit = position < encoded.length() ? PUNYCODE_DIGITS.indexOf(encoded.charAt(position++)) : -1;
                if (digit < 0 || weight > Integer.MAX_VALUE) {
                    return "";
                }
                index += digit * weight;
                int threshold = Math.max(1, Math.min(k - bias, MAX_THRESHOLD));
                if (digit < threshold) {
                    break;
                }
                weight *= BASE - threshold;
            }
            int length = label.codePointCount(0, label.length()) + 1;
            bias = adapt((index - before) / (before == 0 ? 700 : 2), length);
            character += index / length;
            index %= length;
            if (character > Character.MAX_CODE_POINT || Character.getType((int) character) == Character.SURROGATE) {
                return "";
            }
            label.insert(label.offsetByCodePoints(0, (int) index++), Character.toChars((int) character));
        }
        return label.toString();
    }

    private static int adapt(long dampedDelta, int length) {
        long delta = dampedDelta + dampedDelta / length;
        int k = 0;
        for (; delta > (BASE - 1) * MAX_THRESHOLD / 2; k += BASE) {
            delta /= BASE - 1;
        }
        return k + (int) (BASE * delta / (delta + 38));
    }
}
