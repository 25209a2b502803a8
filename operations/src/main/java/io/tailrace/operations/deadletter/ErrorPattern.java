package io.tailrace.operations.deadletter;

import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An error's class and message with numbers and ids masked, so that dead letters can be grouped by cause.
 *
 * @param message with {@code #} in place of each number, id and e-mail address, but not of an HTTP status
 */
public record ErrorPattern(String errorClass, String message) {

    private static final int ID_LENGTH = 12;
    private static final Pattern ID = Pattern.compile("[0-9a-f]{" + ID_LENGTH + "}");

    private static final String BEFORE_STATUS = "HTTP ";
    private static final Pattern STATUS = Pattern.compile("[1-5][0-9][0-9]\\.?");

    /** A webhook's failure, up to the excerpt of its answer. */
    private static final Pattern BEFORE_EXCERPT = Pattern.compile("\\S+ returned HTTP [0-9]{3}(?=: )");

    /** The prefix keeps these ids apart from those of {@link #ofOutermost}, so that each id selects by one rule. */
    static ErrorPattern of(RootCause cause) {
        return masked("root " + cause.errorClass(), cause.message(), GeneratedIds::isId, true);
    }

    /** The pattern of earlier releases. It must not change, because scripts and stored replays have its ids. */
    static ErrorPattern ofOutermost(DeadLetter letter) {
        return masked(letter.errorClass(), letter.errorSummary(), _ -> false, false);
    }

    /** Returns the ids that a failure with an HTTP status had while neither status nor excerpt set it apart. */
    static List<String> idsWithoutStatus(DeadLetter letter) {
        RootCause cause = letter.rootCause();
        if (!cause.message().contains(BEFORE_STATUS)) {
            return List.of();
        }
        String rootClass = "root " + cause.errorClass();
        List<ErrorPattern> former = new ArrayList<>();
        former.add(masked(rootClass, cause.message(), GeneratedIds::isId, false));
        Matcher head = BEFORE_EXCERPT.matcher(cause.message());
        if (head.lookingAt()) {
            former.add(masked(rootClass, head.group(), GeneratedIds::isId, false));
            former.add(masked(letter.errorClass(), head.group(), _ -> false, false));
        }
        return former.stream().map(ErrorPattern::id).toList();
    }

    /** Replaces each id, and each word with a digit or an at sign. A regular expression takes several times as long. */
    private static ErrorPattern masked(String errorClass, String message, Predicate<String> isId, boolean keepsStatus) {
        StringBuilder pattern = new StringBuilder(message.length());
        int wordStart = 0;
        boolean varies = false;
        for (int i = 0; i <= message.length(); i++) {
            char next = i < message.length() ? message.charAt(i) : ' ';
            // Most characters are these, and need no lookup.
            if (next >= 'a' && next <= 'z') {
                continue;
            }
            if (Character.isDigit(next) || next == '@') {
                varies = true;
            } else if (!Character.isLowerCase(next) && !Character.isUpperCase(next) && "-_.+".indexOf(next) < 0) {
                String word = message.substring(wordStart, i);
                boolean isStatus = keepsStatus
                        && message.startsWith(BEFORE_STATUS, wordStart - BEFORE_STATUS.length())
                        && STATUS.matcher(word).matches();
                pattern.append(!isStatus && (varies || isId.test(word)) ? "#" : word)
                        .append(next);
                wordStart = i + 1;
                varies = false;
            }
        }
        return new ErrorPattern(errorClass, pattern.toString().strip());
    }

    /** Returns a digest that names this pattern in addresses and on the command line. */
    public String id() {
        UUID digest =
                UUID.nameUUIDFromBytes(Bytes.utf8(errorClass + "\n" + message).array());
        return digest.toString().replace("-", "").substring(0, ID_LENGTH);
    }

    public static boolean isId(String text) {
        return ID.matcher(text).matches();
    }
}
