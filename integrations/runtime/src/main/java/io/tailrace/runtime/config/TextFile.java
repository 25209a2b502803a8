package io.tailrace.runtime.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;

/** Reads text in the encodings that YAML allows: UTF-8, UTF-16 and UTF-32, with or without a byte order mark. */
public final class TextFile {

    private TextFile() {}

    /** Thrown when a file is not in a supported Unicode encoding. */
    static final class InvalidEncodingException extends IOException {

        private static final long serialVersionUID = 1L;

        InvalidEncodingException(long line, Charset expected) {
            super("line %d: is not valid %s; save the file as UTF-8".formatted(line, expected));
        }
    }

    public static String read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Charset charset = detectCharset(HexFormat.of().formatHex(bytes, 0, Math.min(4, bytes.length)));
        CharBuffer decoded = CharBuffer.allocate(bytes.length);
        boolean failed = charset.newDecoder()
                .decode(ByteBuffer.wrap(bytes), decoded, true)
                .isError();
        String text = decoded.flip().toString();
        if (failed) {
            throw new InvalidEncodingException((text + "?").lines().count(), charset);
        }
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** Detects the encoding from the first four bytes: a byte order mark, or the zeros around an ASCII character. */
    private static Charset detectCharset(String hex) {
        if (hex.startsWith("0000")) {
            return Charset.forName("UTF-32BE");
        }
        if (hex.matches("....0000")) {
            return Charset.forName("UTF-32LE");
        }
        if (hex.matches("(feff|00).*")) {
            return StandardCharsets.UTF_16BE;
        }
        return hex.matches("(fffe|..00).*") ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_8;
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
