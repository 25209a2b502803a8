package io.tailrace.router.streams;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.PropertyProblem;
import java.util.List;
import org.apache.kafka.streams.StreamsConfig;

/** Validates {@code kafka.properties} against the definitions of both Kafka Streams and the Kafka clients. */
public final class StreamsPropertiesValidator {

    private StreamsPropertiesValidator() {}

    /** Returns the problems that prevent a router from starting. */
    public static List<PropertyProblem> problems(KafkaConfig kafka) {
        return KafkaPropertiesValidator.problems(kafka, StreamsConfig.configDef());
    }

    /** Calls {@link KafkaPropertiesValidator#requireValid} with the Kafka Streams definitions. */
    public static void requireValid(KafkaConfig kafka) {
        KafkaPropertiesValidator.requireValid(kafka, StreamsConfig.configDef());
    }
}
