package io.tailrace.runtime.config;

import java.io.CharConversionException;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads a text file in UTF-8, and refuses any other encoding. */
public final class TextFile {

    private static final String NOT_UTF_8 = "it is not text in UTF-8; save the file as UTF-8";

    private TextFile() {}

    /** Returns the text without a byte order mark. */
    public static String read(Path file) throws IOException {
        String text;
        try {
            text = Files.readString(file);
        } catch (CharacterCodingException _) {
            throw new CharConversionException(NOT_UTF_8);
        }
        // ASCII in UTF-16 or UTF-32 is valid UTF-8, with zeros between the characters.
        if (text.indexOf(0) >= 0) {
            throw new CharConversionException(NOT_UTF_8);
        }
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** Describes a file error. For the common ones, Java's message contains only the path. */
    public static String describeError(IOException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied for user " + System.getProperty("user.name");
        }
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "it exists and is not a directory";
        }
        String reason = failure instanceof FileSystemException file ? file.getReason() : failure.getMessage();
        return reason == null ? failure.getClass().getSimpleName() : reason;
    }
}
