package io.tailrace.operations;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.KeyPartitions;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Sends the action {@code forget} to every task of the routers. Stateless. */
public final class ForgetRequests {

    private ForgetRequests() {}

    /** Has the routers delete the waiting rows of a subscription. */
    public static void sendForSubscription(TailraceConfig config, String name) {
        send(config, HeaderName.SUBSCRIPTION, name);
    }

    /** Has the routers dispatch a source's scheduled commands by their own clocks, until the source sends a mark again. */
    public static void sendForSource(TailraceConfig config, String name) {
        send(config, HeaderName.CE_SOURCE, config.namespace().source(name));
    }

    private static void send(TailraceConfig config, HeaderName subject, String value) {
        String topic = config.topicNames().retry(Topics.EVENTS);
        Headers headers = Headers.builder()
                .put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, ControlAction.FORGET.text())
                .put(subject, value)
                .build();
        try (Admin admin = KafkaClients.admin(config.kafka());
                SyncProducer producer = new SyncProducer(config)) {
            int count = KeyPartitions.originalCount(
                    config, AdminCalls.listPartitions(admin, List.of(topic)).size());
            producer.write(IntStream.range(0, count)
                    .mapToObj(partition -> new ProducerRecord<byte[], byte[]>(
                            topic, null, key(partition, count), null, KafkaHeaders.toKafka(headers)))
                    .toList());
        }
    }

    /** The key hashes to the task's partition, because the task may repeat the request under that key. */
    public static byte[] key(int partition, int partitions) {
        return KeyPartitions.keyFor("forget-", partition, partitions);
    }
}
