package io.tailrace.router.topology;

import io.tailrace.broker.KafkaCheck;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.Problem;
import java.util.List;
import org.apache.kafka.streams.StreamsConfig;

/** Validates {@code kafka.properties} against the definitions of both Kafka Streams and the Kafka clients. */
public final class StreamsProperties {

    private StreamsProperties() {}

    /** Returns the problems that prevent a router from starting. */
    public static List<Problem> problems(KafkaConfig kafka) {
        return KafkaCheck.problems(kafka, StreamsConfig.configDef());
    }

    /** Calls {@link KafkaCheck#require} with the Kafka Streams definitions. */
    public static void require(KafkaConfig kafka) {
        KafkaCheck.require(kafka, StreamsConfig.configDef());
    }
}
