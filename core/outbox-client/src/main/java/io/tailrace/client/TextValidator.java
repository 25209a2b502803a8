package io.tailrace.client;

import io.tailrace.contract.name.RowName;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Validates the length and encoding of text fields in the client, where an error does not abort the transaction. */
final class TextValidator {

    private TextValidator() {}

    /** Counts code points, as PostgreSQL does. */
    static int length(String text) {
        return text.codePointCount(0, text.length());
    }

    static @Nullable String checkOptional(String field, @Nullable String text, int maxCharacters) {
        return text == null ? null : checkRequired(field, text, maxCharacters);
    }

    static String checkRequired(String field, String text, int maxCharacters) {
        int length = length(text);
        if (length > maxCharacters) {
            throw new IllegalArgumentException(
                    "%s has %d characters, at most %d are allowed".formatted(field, length, maxCharacters));
        }
        return checkStorable(field, text);
    }

    /** Rejects NUL and unpaired surrogates. PostgreSQL cannot store them, and replacing them would alter the text. */
    static String checkStorable(String field, String text) {
        if (text.indexOf('\0') >= 0 || !StandardCharsets.UTF_8.newEncoder().canEncode(CharBuffer.wrap(text))) {
            throw new IllegalArgumentException(
                    field + " contains a NUL or an unpaired surrogate, which PostgreSQL cannot store as text");
        }
        return text;
    }

    static String decodeUtf8(String field, byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(field + " is not UTF-8; use binary() for other data", e);
        }
    }

    static RowName checkName(String field, String text, RowName.Verdict verdict) {
        return verdict.match(name -> name, problem -> {
            throw new IllegalArgumentException("%s '%s' cannot be used as the name of an event or command: %s"
                    .formatted(
                            field,
                            text.length() > RowName.MAX_LENGTH ? text.substring(0, RowName.MAX_LENGTH) + "…" : text,
                            problem));
        });
    }
}
