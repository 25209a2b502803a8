package io.tailrace.formats.schema;

/** Recognises typing errors. */
public final class Spelling {

    private Spelling() {}

    /** Whether the texts are equal but for at most one added, missing or wrong character, or one swapped pair. */
    public static boolean isOneSlipFrom(String text, String word) {
        int start = 0;
        int textEnd = text.length();
        int wordEnd = word.length();
        while (start < textEnd && start < wordEnd && text.charAt(start) == word.charAt(start)) {
            start++;
        }
        while (textEnd > start && wordEnd > start && text.charAt(textEnd - 1) == word.charAt(wordEnd - 1)) {
            textEnd--;
            wordEnd--;
        }
        boolean isSwap = textEnd - start == 2
                && wordEnd - start == 2
                && text.charAt(start) == word.charAt(start + 1)
                && text.charAt(start + 1) == word.charAt(start);
        return isSwap || (textEnd - start <= 1 && wordEnd - start <= 1);
    }
}
