package io.tailrace.executor.consumer;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes the Kafka records of one source's due commands. Only the consumer thread calls {@link #accepts}. */
final class DueCommandDecoder implements DueRecordDecoder {

    /** Transaction ids have 32 bits in the WAL. */
    private static final long MAX_XID = 0xFFFF_FFFFL;

    private static final Logger LOG = LoggerFactory.getLogger(DueCommandDecoder.class);

    private static final int MAX_LOGGED_SOURCES = 100;

    /** A generation of the commands topic has 2^40 offsets in each partition; a place has room for 256 generations. */
    private static final int GENERATION_SHIFT = 40;

    private final String commandsTopic;
    private volatile long firstPlace;
    private final String redeliveryTopic;
    private final String ownSource;
    private final Set<String> loggedSources = new HashSet<>();

    /**
     * @param ownSource the {@code ce_source} whose commands this executor runs
     * @param generation how often the commands topic was recreated
     */
    DueCommandDecoder(Topics topics, String ownSource, int generation) {
        this.commandsTopic = topics.commands();
        this.redeliveryTopic = topics.redelivery(Topics.COMMANDS);
        this.ownSource = ownSource;
        setGeneration(generation);
    }

    /** Call this before a recreated commands topic is read. Thread-safe. */
    void setGeneration(int generation) {
        long first = (long) generation << GENERATION_SHIFT;
        if (first > Place.MAX_OFFSET) {
            throw new StartRefused("topic " + commandsTopic + " was created again " + generation
                    + " times, too often to keep commands in order: use a new namespace");
        }
        firstPlace = first;
    }

    /** The executors of another source read the same topics in their own group. */
    @Override
    public boolean accepts(ConsumerRecord<byte[], byte[]> record) {
        String source = KafkaHeaders.text(record, HeaderName.CE_SOURCE);
        if (source == null || source.equals(ownSource)) {
            return true;
        }
        if (loggedSources.size() < MAX_LOGGED_SOURCES && loggedSources.add(source)) {
            LOG.info(
                    "Skipping the commands of another source, which has its own executors (logged once): source={}",
                    source);
        }
        return false;
    }

    @Override
    public DueRecord decode(ConsumerRecord<byte[], byte[]> record) throws MalformedRecordException {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        boolean fromLane = record.topic().equals(redeliveryTopic)
                || headers.text(HeaderName.FORWARDED_BY).isPresent();
        if (!headers.text(HeaderName.CE_SOURCE).equals(Optional.of(ownSource))) {
            throw new MalformedRecordException("header ce_source is missing or names another source");
        }
        UUID id = DueRecordDecoder.id(headers);
        OptionalLong xid = headers.longValue(HeaderName.XID);
        ClaimRequest row = new ClaimRequest(
                id,
                ownSource,
                DueRecordDecoder.orderingKey(headers),
                fromLane
                        ? DueRecordDecoder.place(headers, HeaderName.PLACE)
                        : initialPlace(headers, firstPlace + record.offset()),
                fromLane
                        ? DueRecordDecoder.revision(headers)
                        : headers.intValue(HeaderName.TURN).orElse(0),
                xid.isPresent() && xid.getAsLong() >= 0 && xid.getAsLong() <= MAX_XID ? xid : OptionalLong.empty(),
                headers.kind().filter(kind -> kind == RecordKind.BURY).isPresent(),
                null);
        return new DueRecord(
                new TopicPartition(record.topic(), record.partition()),
                record.offset(),
                record.key() == null ? Bytes.utf8(id.toString()) : Bytes.of(record.key()),
                record.value() == null ? null : Bytes.of(record.value()),
                headers,
                fromLane,
                row);
    }

    /**
     * Commands are ordered by when they became due. The place combines the raw topic's epoch with this record's offset,
     * counted across topic generations.
     */
    private static Place initialPlace(Headers headers, long offset) throws MalformedRecordException {
        return new Place(DueRecordDecoder.place(headers, HeaderName.SEQ).epoch(), offset);
    }
}
