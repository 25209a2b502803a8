package io.tailrace.executor.intake;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.intake.DueRecord.Arrival;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes the Kafka records of one source's due commands. Consumer thread only. */
final class DueDecoder implements RecordReader {

    /** Transaction ids have 32 bits in the WAL. */
    private static final long LARGEST_XID = 0xFFFF_FFFFL;

    private static final Logger LOG = LoggerFactory.getLogger(DueDecoder.class);

    private static final int MOST_FOREIGN = 100;

    /** A generation of the commands topic has 2^40 offsets in each partition; a place has room for 256 generations. */
    private static final int GENERATION_SHIFT = 40;

    private final long firstPlace;
    private final String redelivery;
    private final String ownSource;
    private final Set<String> foreign = new HashSet<>();

    /**
     * @param ownSource the {@code ce_source} whose commands this executor runs
     * @param generation how often the commands topic was recreated
     */
    DueDecoder(Topics topics, String ownSource, int generation) {
        this.firstPlace = (long) generation << GENERATION_SHIFT;
        if (firstPlace > Place.MAX_OFFSET) {
            throw new StartRefused("topic " + topics.commands() + " was created again " + generation
                    + " times, too often to keep commands in order: use a new namespace");
        }
        this.redelivery = topics.redelivery(Topics.COMMANDS);
        this.ownSource = ownSource;
    }

    /** The executors of another source read the same topics in their own group. */
    @Override
    public boolean wants(ConsumerRecord<byte[], byte[]> record) {
        String source = RecordReader.text(record, HeaderName.CE_SOURCE);
        if (source == null || source.equals(ownSource)) {
            return true;
        }
        if (foreign.size() < MOST_FOREIGN && foreign.add(source)) {
            LOG.info(
                    "Skipping the commands of another source, which has its own executors (logged once): source={}",
                    source);
        }
        return false;
    }

    @Override
    public DueRecord decode(ConsumerRecord<byte[], byte[]> read) throws Unreadable {
        Headers headers = KafkaHeaders.from(read.headers());
        Arrival arrival = arrivalOf(read.topic(), headers);
        boolean released = arrival != Arrival.DIRECT;
        if (!headers.text(HeaderName.CE_SOURCE).equals(Optional.of(ownSource))) {
            throw new Unreadable("header ce_source is missing or names another source");
        }
        UUID id = RecordReader.id(headers);
        OptionalLong xid = headers.number(HeaderName.XID);
        ClaimRequest row = new ClaimRequest(
                id,
                ownSource,
                RecordReader.orderingKey(headers),
                released ? RecordReader.place(headers, HeaderName.PLACE) : dueAt(headers, firstPlace + read.offset()),
                released
                        ? RecordReader.turn(headers)
                        : headers.smallNumber(HeaderName.TURN).orElse(0),
                xid.isPresent() && xid.getAsLong() >= 0 && xid.getAsLong() <= LARGEST_XID ? xid : OptionalLong.empty(),
                headers.kind().filter(kind -> kind == Kind.BURY).isPresent());
        return new DueRecord(
                new TopicPartition(read.topic(), read.partition()),
                read.offset(),
                read.key() == null ? Bytes.utf8(id.toString()) : Bytes.of(read.key()),
                read.value() == null ? null : Bytes.of(read.value()),
                headers,
                arrival,
                row);
    }

    private Arrival arrivalOf(String topic, Headers headers) {
        if (headers.text(HeaderName.FORWARDED_BY).isPresent()) {
            return Arrival.FORWARDED;
        }
        return topic.equals(redelivery) ? Arrival.REDELIVERED : Arrival.DIRECT;
    }

    /**
     * Commands are ordered by when they became due. The place combines the raw topic's epoch with this record's offset,
     * counted across topic generations.
     */
    private static Place dueAt(Headers headers, long offset) throws Unreadable {
        return new Place(RecordReader.place(headers, HeaderName.SEQ).epoch(), offset);
    }
}
