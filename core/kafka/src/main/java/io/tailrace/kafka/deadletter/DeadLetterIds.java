package io.tailrace.kafka.deadletter;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Sha256;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * Builds and parses dead letter ids, which distinguish the dead letters of rows that share a row id. The format, {@code
 * <row id>~<16 hex digits>}, is stored in topics.
 */
public final class DeadLetterIds {

    private static final int DIGITS = 16;

    private static final Pattern ID_PATTERN = Pattern.compile(".*~[0-9a-f]{" + DIGITS + "}", Pattern.DOTALL);

    /** A command's id is unique in its table, and its sequence number changes with each replay. */
    private static final List<HeaderName> COMMAND_IDENTITY = List.of(HeaderName.CE_SOURCE);

    /**
     * The headers that identify an event's dead letter, and that a tombstone of any channel carries. A sequence number
     * is unique within a partition, and the ordering key determines the partition.
     */
    public static final List<HeaderName> EVENT_IDENTITY =
            List.of(HeaderName.CE_SOURCE, HeaderName.SEQ, HeaderName.CE_PARTITIONKEY);

    private DeadLetterIds() {}

    public static String of(String channel, String rowId, Headers headers) {
        StringJoiner identity = new StringJoiner("\n");
        for (HeaderName name : channel.equals(Topics.COMMANDS) ? COMMAND_IDENTITY : EVENT_IDENTITY) {
            identity.add(headers.text(name).orElse(""));
        }
        return rowId + "~" + HexFormat.of().formatHex(Sha256.bytes(identity.toString()), 0, DIGITS / 2);
    }

    /** Returns the headers that a tombstone needs to identify this dead letter. */
    public static Headers identityHeaders(Headers deadLetter) {
        Headers.Builder identity = Headers.builder();
        EVENT_IDENTITY.forEach(name -> identity.put(name, deadLetter.text(name).orElse("")));
        return identity.build();
    }

    /** Extracts the row id from a record key, which is either a row id or a dead letter id. */
    public static String rowId(String key) {
        return key.contains("~") && ID_PATTERN.matcher(key).matches()
                ? key.substring(0, key.length() - DIGITS - 1)
                : key;
    }
}
