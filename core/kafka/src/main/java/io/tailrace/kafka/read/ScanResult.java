package io.tailrace.kafka.read;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Says whether a scan is complete, or where it stopped.
 *
 * @param stoppedAt the first unread offset of each partition that was not read to its end
 * @param timedOut those of these partitions that the reader still wanted when the {@link ScanLimit} expired
 */
public record ScanResult(Map<TopicPartition, Long> stoppedAt, Set<TopicPartition> timedOut) {

    public ScanResult {
        stoppedAt = Map.copyOf(stoppedAt);
        timedOut = Set.copyOf(timedOut);
    }

    public boolean isComplete() {
        return stoppedAt.isEmpty();
    }

    /** @throws TimeoutException if the limit ended the scan */
    public void throwIfTimedOut() {
        if (!timedOut.isEmpty()) {
            throw new TimeoutException("reading Kafka partitions " + timedOut + " took too long");
        }
    }
}
