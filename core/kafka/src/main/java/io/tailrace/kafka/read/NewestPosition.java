package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The last position that an engine has sent, which shows from which database it reads. Its transaction may be open or
 * aborted, so that a killed engine delays no reader. Never resume from it.
 */
public record NewestPosition(String json, long timestampMs) {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Returns empty if the slot has no position in the configured namespace. */
    public static Optional<NewestPosition> read(TailraceConfig config, String slot) {
        return read(config.kafka(), config.topicNames(), slot);
    }

    /** Like {@link #read(TailraceConfig, String)}, for any namespace. */
    public static Optional<NewestPosition> read(KafkaConfig kafka, Topics topics, String slot) {
        try {
            return new CompactedTopicReader(kafka, topics.positions())
                    .readUncommitted(Bytes.utf8(slot), TIMEOUT)
                    .map(record -> new NewestPosition(record.value().utf8(), record.timestampMs()));
        } catch (UnknownTopicOrPartitionException noEngineYet) {
            return Optional.empty();
        }
    }

    /** Returns the position of the configured source. It is empty also for a principal that may not read the topic. */
    public static Optional<String> jsonIfReadable(TailraceConfig config) {
        try {
            return read(config, config.slot()).map(NewestPosition::json);
        } catch (TopicAuthorizationException denied) {
            return Optional.empty();
        }
    }
}
