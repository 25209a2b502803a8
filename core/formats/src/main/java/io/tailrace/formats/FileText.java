package io.tailrace.formats;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Reads a schema in UTF-8, with any line endings, and refuses any other encoding. */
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
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes.array()))
                    .toString();
        } catch (CharacterCodingException _) {
            throw notText(file);
        }
        // ASCII in UTF-16 or UTF-32 is valid UTF-8, with zeros between the characters.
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

    private static InvalidContractException notText(String file) {
        return new InvalidContractException(file + ": the file is not text in UTF-8; save it as UTF-8");
    }
}
