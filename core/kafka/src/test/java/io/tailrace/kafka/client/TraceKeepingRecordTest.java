package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class TraceKeepingRecordTest {
    @Test
    void ignoresChangesOnlyOfTraceHeaders() {
        var original = new ProducerRecord<>("topic", new byte[0], new byte[0]);
        original.headers().add("traceparent", new byte[] {1});
        var kept = new TraceKeepingRecord(original);

        for (String name : List.of("traceparent", "tracestate", "other")) {
            kept.headers().remove(name).add(name, new byte[] {2});
        }

        assertThat(kept.headers())
                .map(header -> header.key() + header.value()[0])
                .containsExactly("traceparent1", "other2");
        assertThat(TraceKeepingRecord.ifNeeded(original)).isSameAs(original);
    }
}
