package io.tailrace.operations.verify;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.name.Topics;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One observation about a row id, from a table or a topic. It holds no payload. Times are epoch milliseconds.
 *
 * @param key the ordering key, if it is to be printed; otherwise empty
 * @param identity tells apart the events that share an id, and stays the same through replays; {@link #ANY} if unknown
 * @param topic with {@code partition} and {@code offset}, where the record is; empty for a row of a table
 * @param time the timestamp of the record, or the insert time of the row
 * @param committed the row's {@code ce_time}; {@link #UNDATED} for a table row whose insert time is only a guess
 * @param detail what only facts of this kind have
 */
record Fact(
        UUID id,
        Kind kind,
        String channel,
        String name,
        int version,
        String key,
        long identity,
        String topic,
        int partition,
        long offset,
        long time,
        long committed,
        long xid,
        Detail detail) {

    static final long ANY = 0;
    static final long UNDATED = Long.MAX_VALUE;

    sealed interface Detail {
        Detail NONE = new None();
    }

    record None() implements Detail {}

    /** Tells apart the rows that share an id. */
    record InsertTime(long micros) implements Detail {}

    /** A digest of an event. Its upper half covers name and ordering key, and its lower half version, tenant and value. */
    record Content(long digest) implements Detail {

        static Content of(Headers headers, int version, byte @Nullable [] value) {
            CRC32C rest = checksum(Integer.toString(version), text(headers, HeaderName.CE_TENANTID));
            if (value != null) {
                rest.update(value);
            }
            CRC32C head = checksum(text(headers, HeaderName.CE_TYPE), text(headers, HeaderName.CE_PARTITIONKEY));
            return new Content((head.getValue() << Integer.SIZE) | rest.getValue());
        }

        boolean hasNameAndKey(String name, String key) {
            return digest >>> Integer.SIZE == checksum(name, key).getValue();
        }

        private static String text(Headers headers, HeaderName name) {
            return headers.text(name).orElse("");
        }

        private static CRC32C checksum(String first, String second) {
            CRC32C checksum = new CRC32C();
            checksum.update((first + '\0' + second + '\0').getBytes(StandardCharsets.UTF_8));
            return checksum;
        }
    }

    /** A hash of a row's key in a state store. */
    record StoreKey(long hash) implements Detail {}

    /** The topics to which the router has sent an event. */
    record SentTo(List<String> topics) implements Detail {}

    /** See {@link Finding#acceptance}. */
    record Acceptance(String text) implements Detail {}

    enum Kind {
        /** A row of a table, with its {@link InsertTime}. */
        ROW,
        /** Like {@link #ROW}, for a command that was already completed. */
        COMPLETED_ROW,
        /** Accompanies the {@link #ROW} of an event without a raw record, if the row was scrubbed. */
        SCRUBBED,
        /** A pending or dead command or inbox row, which is judged whatever its age. */
        UNFINISHED,
        /** A record of a raw topic, with its {@link Content}. */
        RAW,
        /** Like {@link #RAW}, for a row of a moved table, whose destination record carries no id of ours. */
        RAW_MOVED,
        /** Like {@link #RAW}, for an event of another service, which no route applies to. */
        RAW_RECEIVED,
        /** A record of a destination, or that of a received event in the stream, with its {@link Content}. */
        COPY,
        /** Like {@link #COPY}, for an event that {@link EventResender} sent again. */
        RESENT_COPY,
        /** Accompanies a {@link #RAW} event whose record says that its row has no payload. */
        EMPTY_RAW,
        /** Accompanies a record of a destination that has no value. */
        EMPTY_COPY,
        /** Accompanies a received event that subscriptions with {@code from: latest} skip. */
        HISTORY,
        /** The audit feed says that the raw record at this location was {@link SentTo} its destinations. */
        AUDIT,
        /** A record of the subscriptions' stream that has the address of the fact's channel. */
        ADDRESSED,
        /** A record that the router or an executor has yet to finish. */
        UNREAD,
        /** A row in a state store of the router, with its {@link StoreKey}. */
        STORED,
        /** The end of {@link #STORED}. It has only the {@link StoreKey}, and no id. */
        RELEASED,
        DEAD_LETTER,
        /** The tombstone of a dead letter. */
        TOMBSTONE,
        /** A dead letter was discarded or has expired. */
        CLEARED,
        /** Accompanies {@link #CLEARED} if the dead letter has expired. */
        EXPIRED,
        /** An operator's {@link Acceptance} of a finding. */
        ACCEPTED;

        /** Returns the kind of a raw topic's record. */
        static Kind ofRaw(String channel, Headers headers) {
            if (channel.equals(Topics.EVENTS) && Received.of(headers).isPresent()) {
                return RAW_RECEIVED;
            }
            return headers.text(VerbatimHeaders.TOPIC).isPresent() ? RAW_MOVED : RAW;
        }
    }

    /** A fact that has no place in a topic. */
    static Fact of(UUID id, Kind kind, String channel, String name, long time) {
        return new Fact(id, kind, channel, name, 1, "", ANY, "", -1, -1, time, time, 0, Detail.NONE);
    }

    /** For {@link Kind#AUDIT}. */
    List<String> sentTo() {
        return ((SentTo) detail).topics();
    }

    boolean isRow() {
        return kind == Kind.ROW || kind == Kind.COMPLETED_ROW;
    }

    boolean isRaw() {
        return kind == Kind.RAW || kind == Kind.RAW_MOVED || kind == Kind.RAW_RECEIVED;
    }

    boolean isCopy() {
        return kind == Kind.COPY || kind == Kind.RESENT_COPY;
    }

    /** A discard states neither the name nor the commit time, but it follows the commit. */
    boolean isOfSameCommit(Fact other) {
        return key.equals(other.key)
                && (other.kind == Kind.CLEARED
                        ? committed <= other.time
                        : committed == other.committed && (other.name.isEmpty() || name.equals(other.name)));
    }

    Fact at(String otherTopic, int otherPartition, long otherOffset) {
        return new Fact(
                id,
                kind,
                channel,
                name,
                version,
                key,
                identity,
                otherTopic,
                otherPartition,
                otherOffset,
                time,
                committed,
                xid,
                detail);
    }

    Fact as(Kind other) {
        return new Fact(
                id, other, channel, name, version, key, identity, topic, partition, offset, time, committed, xid,
                detail);
    }

    Fact with(Detail other) {
        return new Fact(
                id, kind, channel, name, version, key, identity, topic, partition, offset, time, committed, xid, other);
    }

    /** As {@code <topic>-<partition>@<offset>}. */
    String location() {
        return topic + "-" + partition + "@" + offset;
    }

    static List<Fact> select(List<Fact> facts, Kind kind) {
        return facts.stream().filter(fact -> fact.kind == kind).toList();
    }

    static Optional<Fact> first(List<Fact> facts, Kind kind) {
        return facts.stream().filter(fact -> fact.kind == kind).findFirst();
    }
}
