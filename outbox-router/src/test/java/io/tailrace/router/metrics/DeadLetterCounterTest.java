package io.tailrace.router.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.testkit.TestSeed;
import java.time.Clock;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

class DeadLetterCounterTest {

    private static final List<Reason> REASONS = List.of(Reason.NO_ROUTE, Reason.REJECTED, Reason.TOO_LARGE);

    /** {@code dlq list} prints what a {@link DeadLetterLog} keeps. */
    @Test
    void gaugesEqualTheListAfterEveryRecord() {
        for (String channel : List.of(Topics.EVENTS, Topics.COMMANDS)) {
            long seed = TestSeed.get();
            Random random = new Random(seed);
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            DeadLetterMetrics gauges = new DeadLetterMetrics(registry, Clock.systemUTC(), channel);
            gauges.markCaughtUp();
            DeadLetterCounter counter = new DeadLetterCounter(gauges);
            DeadLetterLog<Reason> list =
                    new DeadLetterLog<>(channel, letter -> letter.headers().reason());
            for (int n = 0; n < 5_000; n++) {
                ConsumerRecord<byte[], byte[]> record = randomRecord(random, channel);
                counter.add(record);
                list.add(record);
                List<Reason> listed = list.live((reason, _) -> reason);
                for (Reason reason : REASONS) {
                    double counted = registry.get("tailrace.dead.letters")
                            .tag("reason", reason.text())
                            .gauge()
                            .value();
                    assertThat(counted)
                            .as("%s of %s after record %d, seed %d", reason, channel, n, seed)
                            .isEqualTo(Collections.frequency(listed, reason));
                }
            }
        }
    }

    /** A dead letter or either kind of tombstone, under a row id or under the key of a copy. */
    private static ConsumerRecord<byte[], byte[]> randomRecord(Random random, String channel) {
        String rowId = "row-" + random.nextInt(2);
        Headers headers = Headers.builder()
                .put(HeaderName.CE_SOURCE, "shop/" + random.nextInt(2))
                .put(HeaderName.SEQ, "1:" + random.nextInt(2))
                .put(
                        HeaderName.REASON,
                        REASONS.get(random.nextInt(REASONS.size())).text())
                .build();
        String key = random.nextBoolean() ? rowId : DeadLetterIds.of(channel, rowId, headers);
        byte[] value = random.nextBoolean() ? new byte[0] : null;
        var record =
                new ConsumerRecord<byte[], byte[]>("dlq", 0, 0, Bytes.utf8(key).array(), value);
        if (value != null || random.nextBoolean()) {
            KafkaHeaders.toKafka(headers).forEach(record.headers()::add);
        }
        return record;
    }
}
