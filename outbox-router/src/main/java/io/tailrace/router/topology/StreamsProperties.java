package io.tailrace.router.topology;

import io.tailrace.broker.KafkaCheck;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.Problem;
import java.util.List;
import org.apache.kafka.streams.StreamsConfig;

/** Checks {@code kafka.properties} with the definitions of Kafka Streams as well as those of the clients. */
public final class StreamsProperties {

    private StreamsProperties() {}

    /** What the start of a router refuses. */
    public static List<Problem> problems(KafkaConfig kafka) {
        return KafkaCheck.problems(kafka, StreamsConfig.configDef());
    }

    /** As {@link KafkaCheck#require}. */
    public static void require(KafkaConfig kafka) {
        KafkaCheck.require(kafka, StreamsConfig.configDef());
    }
}
