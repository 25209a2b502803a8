package io.tailrace.formats;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Reads a schema as editors and shells save it: in UTF-8 or UTF-16, with any line endings. */
final class FileText {

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private FileText() {}

    /** Returns the text without a byte order mark, and with line feeds. */
    static String of(String file, Bytes bytes) throws InvalidContractException {
        if (bytes.length() > Limits.SCHEMA_BYTES) {
            throw new InvalidContractException(tooLarge(file + ": the file"));
        }
        String text;
        try {
            text = charsetOf(bytes.array())
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes.array()))
                    .toString();
        } catch (CharacterCodingException e) {
            throw notText(file);
        }
        if (text.indexOf(0) >= 0) {
            throw notText(file);
        }
        return text.substring(text.startsWith(BYTE_ORDER_MARK) ? 1 : 0)
                .replace("\r\n", "\n")
                .replace('\r', '\n');
    }

    static String tooLarge(String subject) {
        return "%s is larger than %d MiB; remove what the event does not need"
                .formatted(subject, Limits.SCHEMA_BYTES >> 20);
    }

    /** A schema begins with a byte order mark or an ASCII character, whose other byte in UTF-16 is zero. */
    private static Charset charsetOf(byte[] bytes) {
        if (bytes.length < 2) {
            return StandardCharsets.UTF_8;
        }
        if (bytes[0] == 0 || (bytes[0] == (byte) 0xFE && bytes[1] == (byte) 0xFF)) {
            return StandardCharsets.UTF_16BE;
        }
        boolean isLittleEndian = bytes[1] == 0 || (bytes[0] == (byte) 0xFF && bytes[1] == (byte) 0xFE);
        return isLittleEndian ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_8;
    }

    private static InvalidContractException notText(String file) {
        return new InvalidContractException(file + ": the file is not text in UTF-8 or UTF-16; save it as UTF-8");
    }
}
