package io.tailrace.operations.deadletter;

import java.util.BitSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Guesses whether a word of an error message is a generated id, although it has no digit. A missed id splits a group of
 * dead letters. A word that is mistaken for one joins two groups only if their errors differ in nothing but such words.
 */
final class GeneratedIds {

    private static final int MIN_LENGTH = 8;
    private static final Pattern PREFIXED = Pattern.compile("([a-z]{2,3})_[A-Za-z]{6,}\\.*");

    /** These begin the names of constraints, columns and error codes. */
    private static final Set<String> NAME_PREFIXES = Set.of(
            "api app bad chk ck db err fk get has idx is ix job key log max min new no not old on pg pk row set tax tbl to too uk uq"
                    .split(" "));

    /** Each consonant, followed by the consonants that commonly follow it in English. */
    private static final BitSet COMMON_PAIRS =
            pairs("bbjlmrst cchklrst ddglmrsv ffltr gghlmnrst hmnrt kglns lcdfklmpstv mbmnps ncdfghklmnprstv pdhlprst"
                    + " rbcdfgklmnprstvw scfhklmnpqstw tbcfhlmprstw whlnrs xchpt");

    private GeneratedIds() {}

    static boolean isId(String word) {
        if (word.length() < MIN_LENGTH) {
            return false;
        }
        return (word.contains("_") && hasPrefixOfId(word)) || hasRandomLetters(word);
    }

    private static boolean hasPrefixOfId(String word) {
        Matcher prefixed = PREFIXED.matcher(word);
        return prefixed.matches() && !NAME_PREFIXES.contains(prefixed.group(1));
    }

    /** Four in ten pairs of random letters are unusual, and hardly any pair in a word. */
    private static boolean hasRandomLetters(String word) {
        int letters = 0;
        int unusualPairs = 0;
        char previous = ' ';
        for (int i = 0; i <= word.length(); i++) {
            char next = i < word.length() ? Character.toLowerCase(word.charAt(i)) : ' ';
            if (Character.isLetter(next)) {
                letters++;
                unusualPairs +=
                        isConsonant(previous) && isConsonant(next) && !COMMON_PAIRS.get(pair(previous, next)) ? 1 : 0;
            } else if (letters >= MIN_LENGTH && unusualPairs * 6 >= letters) {
                return true;
            } else {
                letters = 0;
                unusualPairs = 0;
            }
            previous = next;
        }
        return false;
    }

    private static boolean isConsonant(char letter) {
        return letter >= 'a' && letter <= 'z' && "aeiouy".indexOf(letter) < 0;
    }

    private static BitSet pairs(String table) {
        BitSet pairs = new BitSet();
        Stream.of(table.split(" "))
                .forEach(row -> row.chars().skip(1).forEach(next -> pairs.set(pair(row.charAt(0), next))));
        return pairs;
    }

    private static int pair(int first, int second) {
        return first << 7 | second;
    }
}
