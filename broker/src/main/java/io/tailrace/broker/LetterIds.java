package io.tailrace.broker;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Builds and parses dead letter ids, which distinguish the dead letters of rows that share a row id. The format, {@code
 * <row id>~<16 hex digits>}, is stored in topics.
 */
public final class LetterIds {

    private static final int DIGITS = 16;

    private static final Pattern LETTER_ID = Pattern.compile(".*~[0-9a-f]{" + DIGITS + "}", Pattern.DOTALL);

    /** A command's id is unique in its table, and its sequence number changes with each replay. */
    private static final List<HeaderName> OF_COMMAND = List.of(HeaderName.CE_SOURCE);

    /** A sequence number is unique within a partition, and the ordering key determines the partition. */
    private static final List<HeaderName> OF_EVENT =
            List.of(HeaderName.CE_SOURCE, HeaderName.SEQ, HeaderName.CE_PARTITIONKEY);

    private LetterIds() {}

    public static String of(String x, String rowId, Headers headers) {
        String identity = (x.equals(Topics.COMMANDS) ? OF_COMMAND : OF_EVENT)
                .stream().map(name -> headers.text(name).orElse("")).collect(Collectors.joining("\n"));
        return rowId + "~" + sha256(identity).substring(0, DIGITS);
    }

    /** Returns the headers that a tombstone needs to identify this dead letter. */
    public static Headers identity(Headers letter) {
        Headers.Builder identity = Headers.builder();
        OF_EVENT.forEach(name -> identity.put(name, letter.text(name).orElse("")));
        return identity.build();
    }

    /** Extracts the row id from a record key, which is either a row id or a dead letter id. */
    public static String rowId(String key) {
        return LETTER_ID.matcher(key).matches() ? key.substring(0, key.length() - DIGITS - 1) : key;
    }

    public static String sha256(String text) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256")
                            .digest(Bytes.utf8(text).array()));
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("SHA-256 is not available in this JVM", impossible);
        }
    }
}
