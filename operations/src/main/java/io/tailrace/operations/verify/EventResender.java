package io.tailrace.operations.verify;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.read.RecordFetcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/**
 * Has the router deliver lost events again, under their own ids. It copies their raw records to the retry topic, as a
 * replay of a dead letter would.
 *
 * <p>It takes the transactional id of replays before it verifies. Of two operators only one can therefore commit, and
 * a repeated call finds the events waiting or delivered. Single use.
 */
public final class EventResender implements AutoCloseable {

    private static final int BATCH_RECORDS = 100;

    private final TailraceConfig config;
    private final KafkaProducer<byte[], byte[]> producer;
    private final WriteBudget budget = new WriteBudget(System::nanoTime);

    /** @param config restricted to one source */
    public EventResender(TailraceConfig config) {
        this.config = config;
        this.producer = DeadLetterLog.createProducer(config, Topics.EVENTS);
    }

    /**
     * The events that a verification found undelivered.
     *
     * @param notRetained how many of them could not be sent, because the raw topic no longer has them
     */
    public record Resent(long sent, long notRetained) {}

    /** @throws KafkaException if Kafka fails, or another operator has taken over; repeat the call */
    public Resent run(Supplier<VerifyReport> verification) {
        producer.initTransactions();
        Map<Integer, TreeMap<Long, UUID>> lost = new TreeMap<>();
        for (Finding finding : verification.get().findings()) {
            if (finding.fault() == Finding.Fault.NOT_DELIVERED) {
                lost.computeIfAbsent(finding.rawPartition(), _ -> new TreeMap<>())
                        .put(finding.rawOffset(), finding.id());
            }
        }
        long sent = 0;
        try (RecordFetcher raw =
                new RecordFetcher(config.kafka(), config.topicNames().rawEvents())) {
            for (var partition : lost.entrySet()) {
                List<List<Long>> batches = partition.getValue().tailMap(0L).keySet().stream()
                        .gather(Gatherers.windowFixed(BATCH_RECORDS))
                        .toList();
                for (List<Long> offsets : batches) {
                    sent += send(raw.fetch(partition.getKey(), new TreeSet<>(offsets)).stream()
                            // In a topic that was recreated, the offset belongs to another event.
                            .filter(record -> String.valueOf(
                                            partition.getValue().get(record.offset()))
                                    .equalsIgnoreCase(KafkaHeaders.text(record, HeaderName.CE_ID)))
                            .toList());
                }
            }
        }
        return new Resent(sent, lost.values().stream().mapToLong(Map::size).sum() - sent);
    }

    private int send(List<ConsumerRecord<byte[], byte[]>> records) {
        var rest = records.iterator();
        while (rest.hasNext()) {
            producer.beginTransaction();
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            while (rest.hasNext() && !budget.isUsedUp()) {
                ProducerRecord<byte[], byte[]> next = replay(rest.next());
                budget.add(next);
                sent.add(producer.send(next));
            }
            sent.forEach(AdminCalls::await);
            producer.commitTransaction();
            budget.onAcknowledged();
        }
        return records.size();
    }

    /** Has no replay id: the router would take that for the removal of one of the key's dead letters. */
    private ProducerRecord<byte[], byte[]> replay(ConsumerRecord<byte[], byte[]> record) {
        Headers raw = KafkaHeaders.fromKafka(record.headers());
        Headers headers = raw.toBuilder()
                .put(HeaderName.KIND, RecordKind.REPLAY.text())
                .put(HeaderName.SEQ, raw.text(HeaderName.SEQ).orElse("") + ":" + record.offset())
                .put(HeaderName.LATE, "true")
                .build();
        return new ProducerRecord<>(
                config.topicNames().retry(Topics.EVENTS),
                null, // The key's partition, which differs from the record's if the namespace has grown since.
                record.key(),
                record.value(),
                KafkaHeaders.toKafka(headers));
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
