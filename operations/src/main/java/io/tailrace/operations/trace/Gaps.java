package io.tailrace.operations.trace;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.operations.OperationFailedException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.KafkaException;

/** Collects what one answer lacks, so that a server that fails does not hide what the others know. Thread-safe. */
public final class Gaps {

    /** The subject for failures of the whole cluster. */
    public static final String KAFKA = "Kafka";

    private final KafkaConfig kafka;
    private final Set<String> failed = ConcurrentHashMap.newKeySet();
    final List<String> texts = new CopyOnWriteArrayList<>();

    public Gaps(KafkaConfig kafka) {
        this.kafka = kafka;
    }

    /** Returns whether the read succeeded. A subject that has failed is not tried again, to spare its timeout. */
    public boolean attempt(String subject, Runnable read) {
        if (hasFailed(subject)) {
            return false;
        }
        try {
            read.run();
            return true;
        } catch (KafkaException | OperationFailedException e) {
            String cause = e instanceof KafkaException ? KafkaErrors.describe(e, kafka) : e.getMessage();
            if (failed.add(subject)) {
                add("Cannot read " + subject + ": " + cause);
            }
            return false;
        }
    }

    public void add(String sentence) {
        texts.add(sentence);
    }

    public boolean hasFailed(String subject) {
        return failed.contains(subject);
    }

    public List<String> list() {
        return texts.stream().distinct().toList();
    }
}
