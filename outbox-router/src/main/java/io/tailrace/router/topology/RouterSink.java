package io.tailrace.router.topology;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.router.output.OutgoingRecord;
import java.time.InstantSource;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.jspecify.annotations.Nullable;

/** Hands a task's outgoing records to Kafka Streams, which writes each to its topic. For use by one stream thread. */
record RouterSink(ProcessorContext<byte[], OutgoingRecord> context, InstantSource clock) {

    /** Uses the current time as the timestamp, so that retention starts now, however long the row has waited. */
    void send(OutgoingRecord outgoing) {
        Bytes key = outgoing.key();
        context.forward(new Record<>(
                key == null ? null : key.array(), outgoing, clock.millis(), KafkaHeaders.toKafka(outgoing.headers())));
    }

    static byte @Nullable [] valueOf(OutgoingRecord outgoing) {
        Bytes value = outgoing.value();
        return value == null ? null : value.array();
    }
}
