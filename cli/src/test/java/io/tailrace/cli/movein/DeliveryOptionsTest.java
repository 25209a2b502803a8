package io.tailrace.cli.movein;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeliveryOptionsTest {

    @TempDir
    Path directory;

    /** Both ways out that a refusal names must work: Tailrace's setting, and {@code --set}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            producer.override.max.request.size=5242880   | '' | '' | Set it to 6MiB | max-message-bytes: 6MiB
            '' | producer.max.request.size=5242880       | '' | producer.max.request.size | max-message-bytes: 5MiB
            '' | '' | max-message-bytes: 64KiB | topics.max-message-bytes is 65536 | ''
            topic.creation.default.partitions=3 | '' | auto-create: false | topics.auto-create is off | ''
            producer.override.bootstrap.servers=other:9092 | '' | '' | kafka.bootstrap-servers |
            producer.override.max.request.size=104857600 | '' | max-message-bytes: 64MiB | its maximum |
            """)
    void refusesWhatWouldKeepRowsFromArriving(String option, String worker, String topics, String cause, String mended)
            throws IOException {
        DeliveryOptions delivery = connector(option, worker, Map.of()).delivery(config(topics, ""));
        assertThat(delivery.problems()).singleElement().asString().contains(cause);

        Matcher advice = Pattern.compile("--set '?([^=]+)=(\\d*)")
                .matcher(delivery.problems().get(0));
        Map<String, String> set = new HashMap<>();
        advice.results().forEach(match -> set.put(match.group(1), match.group(2)));
        assertThat(connector(option, worker, set).delivery(config(topics, "")).problems())
                .isEmpty();
        if (mended != null) {
            assertThat(connector(option, worker, Map.of())
                            .delivery(config(mended, ""))
                            .problems())
                    .isEmpty();
        }
    }

    @Test
    void largeRecordsNeedTheConnectorsCompression() throws IOException {
        ConnectorConfig connector =
                connector("producer.override.max.request.size=2000000", "producer.compression.type=zstd", Map.of());

        assertThat(connector.delivery(config("max-message-bytes: 2MiB", "")).problems())
                .singleElement()
                .asString()
                .contains("producer.compression.type", "kafka.properties");
        assertThat(connector
                        .delivery(config("max-message-bytes: 2MiB", "compression.type: zstd"))
                        .problems())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            errors.tolerance=all                         | errors.tolerance
            event.processing.failure.handling.mode=skip  | event.processing.failure.handling.mode
            topic.creation.default.cleanup.policy=compact | topic.creation.default.cleanup.policy
            producer.override.compression.type=lz4       | producer.override.compression.type
            producer.override.sasl.jaas.config=hidden    | Write and DescribeConfigs
            snapshot.mode=always                         | snapshot.mode
            """)
    void notesOtherDifferences(String option, String named) throws IOException {
        DeliveryOptions delivery = connector(option, "", Map.of()).delivery(config("", ""));

        assertThat(delivery.problems()).isEmpty();
        assertThat(String.join("\n", delivery.notes())).contains(named).doesNotContain("hidden");
    }

    private ConnectorConfig connector(String option, String workerOption, Map<String, String> set) throws IOException {
        return new ConnectorConfig(
                Files.writeString(directory.resolve("connector"), ConnectorConfigTest.PROPERTIES + option),
                Files.writeString(directory.resolve("worker"), "bootstrap.servers=kafka:9092\n" + workerOption),
                null,
                set);
    }

    private static TailraceConfig config(String topics, String kafkaProperties) {
        return ConfigFile.read("tailrace.yml", """
                namespace: shop
                source: {host: db, database: shop, user: shop}
                kafka: {bootstrap-servers: 'kafka:9092', properties: {%s}}
                topics: {%s}
                """.formatted(kafkaProperties, topics));
    }
}
