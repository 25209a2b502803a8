package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.Throttling.Traffic;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.Quota;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
@Tag("long")
class KeptMetadataTest {

    private static final String REBOOTSTRAP_TRIGGER = "metadata.recovery.rebootstrap.trigger.ms";
    private static final int QUOTA = 10_000;

    /** One record is within what a broker lets pass. The next is delayed for longer than the member's session. */
    private static final int RECORD_BYTES = 99_000;

    private final List<String> rebalances = new ArrayList<>();
    private final AtomicInteger records = new AtomicInteger();

    @Test
    void throttledMemberKeepsItsPartitions(Stack stack) {
        readUnderQuota(stack, false);
    }

    @Test
    void refreshBehindAThrottledFetchOutlastsTheTimeToRebootstrap(Stack stack) {
        readUnderQuota(stack, true);
    }

    private void readUnderQuota(Stack stack, boolean refreshesBehindFetch) {
        String topic = stack.createTopic("rows", 1);
        Quota.limitReads(stack, stack.namespace(), QUOTA);
        Map<String, Object> writer = ClientSettings.producer(new KafkaConfig(stack.bootstrapServers(), Map.of()));
        writer.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
        Map<String, Object> reader = member(stack.bootstrapServers(), stack.namespace());
        reader.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 6_000);
        reader.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, refreshesBehindFetch ? 2_000 : 10);
        reader.put(REBOOTSTRAP_TRIGGER, 5_000);

        try (var producer = KafkaClients.producer(writer);
                var consumer = KafkaClients.consumer(reader)) {
            subscribe(consumer, topic);
            var _ = producer.send(new ProducerRecord<>(topic, new byte[RECORD_BYTES]));
            pollUntil(consumer, () -> records.get() == 1);
            if (refreshesBehindFetch) {
                // The next fetch now waits in the broker, and a refresh falls due.
                records.addAndGet(consumer.poll(Duration.ofSeconds(1)).count());
            }
            var unusedToo = producer.send(new ProducerRecord<>(topic, new byte[RECORD_BYTES]));
            pollUntil(consumer, () -> records.get() > 1 || rebalances.size() > 1);

            assertThat(rebalances).containsExactly("assigned");
            assertThat(Traffic.READS.delayIn(consumer.metrics()).getAsDouble()).isPositive();
        }
    }

    @Test
    void memberThatReachesNoBrokerAsksTheBootstrapServersAgain() {
        try (TcpProxy bootstrap = TcpProxy.to("127.0.0.1", 0);
                TcpProxy advertised = TcpProxy.to("127.0.0.1", 0);
                EmbeddedBroker broker = EmbeddedBroker.builder()
                        .advertisedPort(advertised.port())
                        .start()) {
            bootstrap.retarget(broker.port());
            advertised.retarget(broker.port());
            Map<String, Object> settings = member("127.0.0.1:" + bootstrap.port(), "member");
            settings.put(REBOOTSTRAP_TRIGGER, 2_000);
            try (var consumer = KafkaClients.consumer(settings)) {
                subscribe(consumer, "rows");
                pollUntil(consumer, () -> !rebalances.isEmpty());

                advertised.refuse();
                bootstrap.refuse();
                await().until(() -> bootstrap.connections() == 0);
                bootstrap.resume();
                pollUntil(consumer, () -> bootstrap.connections() > 0);
                advertised.resume();
            }
        }
    }

    private static Map<String, Object> member(String bootstrapServers, String name) {
        Map<String, Object> settings = ClientSettings.consumer(new KafkaConfig(bootstrapServers, Map.of()));
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, name);
        settings.put(ConsumerConfig.CLIENT_ID_CONFIG, name);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.put(ConsumerConfig.METADATA_MAX_AGE_CONFIG, 200);
        KafkaTimeouts.addGroupMember(settings);
        return settings;
    }

    private void subscribe(KafkaConsumer<byte[], byte[]> consumer, String topic) {
        consumer.subscribe(Pattern.compile(Pattern.quote(topic)), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                rebalances.add("assigned");
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                rebalances.add("revoked");
            }
        });
    }

    private void pollUntil(KafkaConsumer<byte[], byte[]> consumer, BooleanSupplier condition) {
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(1))
                .pollInSameThread()
                .until(() -> {
                    records.addAndGet(consumer.poll(Duration.ofMillis(50)).count());
                    return condition.getAsBoolean();
                });
    }
}
