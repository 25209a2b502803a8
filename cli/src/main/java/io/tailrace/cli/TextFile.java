package io.tailrace.cli;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;

/** Reads text in the encodings that YAML allows: UTF-8, UTF-16 and UTF-32, with or without a byte order mark. */
final class TextFile {

    private TextFile() {}

    /** The file has another encoding. */
    static final class NotUnicode extends IOException {

        private static final long serialVersionUID = 1L;

        NotUnicode(long line, Charset expected) {
            super("line %d: is not valid %s; save the file as UTF-8".formatted(line, expected));
        }
    }

    static String read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Charset charset = charset(HexFormat.of().formatHex(bytes, 0, Math.min(4, bytes.length)));
        CharBuffer decoded = CharBuffer.allocate(bytes.length);
        boolean failed = charset.newDecoder()
                .decode(ByteBuffer.wrap(bytes), decoded, true)
                .isError();
        String text = decoded.flip().toString();
        if (failed) {
            throw new NotUnicode((text + "?").lines().count(), charset);
        }
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** By the first four bytes: a byte order mark, or the zeros around an ASCII character. */
    private static Charset charset(String hex) {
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
}
