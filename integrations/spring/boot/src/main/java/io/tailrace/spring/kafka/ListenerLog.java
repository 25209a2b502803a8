package io.tailrace.spring.kafka;

import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaUtils;

/** Reports the records that one listener did not handle. Thread-safe. */
final class ListenerLog {
    private static final System.Logger LOG = System.getLogger(ListenerLog.class.getName());

    /** Bounds the memory if a producer makes up names. */
    private static final int MAX_NAMES = 1000;

    private final String listener;
    private final Set<String> reportedNames = ConcurrentHashMap.newKeySet();

    ListenerLog(String listener) {
        this.listener = listener;
    }

    void notTaken(ConsumerRecord<?, ?> record, String name) {
        if (reportedNames.size() > MAX_NAMES) {
            reportedNames.clear();
        }
        if (reportedNames.add(name)) {
            LOG.log(
                    Level.INFO,
                    "%s has no method for %s and skips such events, first at %s"
                            .formatted(listener, name, place(record)));
        }
    }

    void skipped(ConsumerRecord<?, ?> record, String problem) {
        LOG.log(
                Level.ERROR,
                ("%s skipped the record at %s, because %s. To read it again, reset the group to that offset,"
                                + " which also repeats the later records of its partition")
                        .formatted(listener, place(record), problem));
    }

    /** Omits the exception, whose message may quote the payload. */
    void waiting(ConsumerRecord<?, ?> record, String problem) {
        LOG.log(
                Level.ERROR,
                "%s waits at %s, because %s. Deploy a listener that reads it. %s"
                        .formatted(listener, place(record), problem, howToSkip(record)));
    }

    void failed(ConsumerRecord<?, ?> record, @Nullable Exception failure, int attempt) {
        LOG.log(
                Level.WARNING,
                "%s failed in attempt %d at %s and will try again. Later records wait. %s"
                        .formatted(listener, attempt, place(record), howToSkip(record)),
                attempt == 1 ? failure : null);
    }

    /** Must be called on the consumer's thread, which knows the group. */
    private static String howToSkip(ConsumerRecord<?, ?> record) {
        return ("To skip the record instead, stop all consumers of the group, and run: kafka-consumer-groups.sh"
                        + " --bootstrap-server SERVER --group %s --topic %s:%d --reset-offsets --to-offset %d --execute")
                .formatted(KafkaUtils.getConsumerGroupId(), record.topic(), record.partition(), record.offset() + 1);
    }

    private static String place(ConsumerRecord<?, ?> record) {
        return "topic=%s partition=%d offset=%d".formatted(record.topic(), record.partition(), record.offset());
    }
}
