package io.tailrace.executor.consumer;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.Flow;
import io.tailrace.executor.queue.QueuedRecord;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.TimestampType;

/**
 * Shrinks the records of a backlog to about a tenth, so that the executor can read past it to the rows of other flows.
 *
 * <p>Records differ little in their headers, so each header is stored as its difference from a sample record. A worker
 * decodes the record again. Only the consumer thread packs; any thread may unpack.
 */
final class RecordPacker {

    /** The entries of a row in the offset tracker and the worker pool, if it is the only row of its key. */
    private static final int OVERHEAD_BYTES = 480;

    /** A flow, and its line in the scheduler. */
    private static final int FLOW_BYTES = 400;

    private static final int MAX_SHARED_FLOWS = 10_000;
    private static final int EXPECTED_BYTES = 256;

    private final DueRecordDecoder decoder;
    private final List<Headers.Entry> sample;
    private final Map<String, Integer> sampleIndex = new HashMap<>();
    private final Map<Flow, Flow> flows = new HashMap<>();

    RecordPacker(DueRecordDecoder decoder, Headers sample) {
        this.decoder = decoder;
        // Custom headers may be secret, and the sample is kept for ever.
        this.sample = sample.onlyKnown().entries().stream()
                .filter(header -> header.value() != null)
                .toList();
        for (int i = 0; i < this.sample.size(); i++) {
            sampleIndex.put(this.sample.get(i).key(), i);
        }
    }

    /** @param due the decoded form of the record */
    QueuedRecord pack(TopicPartition partition, ConsumerRecord<byte[], byte[]> record, DueRecord due) {
        // A command's claim reads its payload from the table, and a reply takes it from the claim.
        boolean omitsPayload = due.row().event() == null && due.value() != null;
        ByteWriter out = new ByteWriter(EXPECTED_BYTES)
                .writeLong(due.row().place().packed())
                .writeLong(record.timestamp())
                .writeBytes(due.key())
                .writeNullableBytes(omitsPayload ? null : due.value());
        Headers headers =
                omitsPayload ? due.headers().with(PayloadForm.OMITTED) : KafkaHeaders.fromKafka(record.headers());
        headers.entries().forEach(header -> write(header, out));
        byte[] bytes = out.toBytes().array();

        if (flows.size() >= MAX_SHARED_FLOWS) {
            flows.clear();
        }
        Flow flow = due.flow();
        Flow shared = flows.putIfAbsent(flow, flow);
        long heapBytes = (long) OVERHEAD_BYTES + bytes.length + due.key().length() + (shared == null ? FLOW_BYTES : 0);
        return new Packed(
                this,
                partition,
                due.offset(),
                due.queueKey(),
                due.isFromLane(),
                shared == null ? flow : shared,
                due.userHash(),
                due.payloadBytes(),
                heapBytes,
                Bytes.of(bytes));
    }

    /** Writes 0, name and value; or the header's number in the sample, the length of the common start, and the rest. */
    private void write(Headers.Entry header, ByteWriter out) {
        Integer index = sampleIndex.get(header.key());
        Bytes value = header.value();
        if (index == null || value == null) {
            out.writeVarlong(0).writeString(header.key()).writeNullableBytes(value);
            return;
        }
        int mismatch = Arrays.mismatch(sampleValue(index), value.array());
        int common = mismatch < 0 ? value.length() : mismatch;
        out.writeVarlong(index + 1L)
                .writeVarlong(common)
                .writeBytes(Bytes.of(Arrays.copyOfRange(value.array(), common, value.length())));
    }

    private Headers readHeaders(ByteReader in) {
        Headers.Builder headers = Headers.builder();
        while (!in.isAtEnd()) {
            int index = in.readVarint() - 1;
            if (index < 0) {
                headers.add(in.readString(), in.readNullableBytes());
            } else {
                int common = in.readVarint();
                byte[] rest = in.readBytes().array();
                byte[] value = Arrays.copyOf(sampleValue(index), common + rest.length);
                System.arraycopy(rest, 0, value, common, rest.length);
                headers.add(sample.get(index).key(), Bytes.of(value));
            }
        }
        return headers.build();
    }

    private byte[] sampleValue(int index) {
        return Objects.requireNonNull(sample.get(index).value()).array();
    }

    private DueRecord unpack(Packed packed) {
        ByteReader in = new ByteReader(packed.bytes(), () -> "bug in the executor: a queued record is corrupt");
        Place place = Place.unpacked(in.readLong());
        long timestamp = in.readLong();
        Bytes key = in.readBytes();
        Bytes value = in.readNullableBytes();
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                packed.partition().topic(),
                packed.partition().partition(),
                packed.offset(),
                timestamp,
                TimestampType.CREATE_TIME,
                ConsumerRecord.NULL_SIZE,
                ConsumerRecord.NULL_SIZE,
                key.array(),
                value == null ? null : value.array(),
                KafkaHeaders.toKafka(readHeaders(in)),
                Optional.empty());
        try {
            // The decoder gives another place if the topic was recreated meanwhile.
            return decoder.decode(record).at(place);
        } catch (DueRecordDecoder.MalformedRecordException e) {
            throw new IllegalStateException("bug in the executor: a queued record cannot be decoded again", e);
        }
    }

    private record Packed(
            RecordPacker packer,
            TopicPartition partition,
            long offset,
            Object queueKey,
            boolean isFromLane,
            Flow flow,
            int userHash,
            int payloadBytes,
            long heapBytes,
            Bytes bytes)
            implements QueuedRecord {
        @Override
        public DueRecord unpack() {
            return packer.unpack(this);
        }
    }
}
