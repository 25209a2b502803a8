package io.tailrace.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.Repository;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.ConfigValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectorSettingsTest {

    @ParameterizedTest
    @CsvSource({"tailrace-capture.json, TABLE", "tailrace-capture-messages.json, MESSAGE"})
    void shippedConfigurationsAreValid(String file, String mode) throws IOException {
        TailraceConfig config = new ConnectorSettings(shipped(file)).config(Map.of());

        assertThat(config.slot()).isEqualTo("tailrace_shop_shop");
        assertThat(config.outbox().mode().name()).isEqualTo(mode);
        assertThat(config.http().enabled()).isTrue();

        Map<String, String> moved = shipped(file);
        moved.put("tailrace.source.host", "db.invalid");
        assertThat(new ConnectorSettings(moved).config(Map.of()).source().sslMode())
                .isEqualTo("verify-full");
    }

    @ParameterizedTest
    @CsvSource({
        "exactly.once.support, requested",
        "transaction.boundary, poll",
        "key.converter, org.apache.kafka.connect.json.JsonConverter",
        "value.converter, org.apache.kafka.connect.json.JsonConverter",
        "header.converter, org.apache.kafka.connect.storage.SimpleHeaderConverter",
        "transforms, outbox",
        "errors.tolerance, all",
        "producer.override.interceptor.classes, ''",
        "tailrace.source.hots, db",
        "tailrace.source.port, many"
    })
    void refusesSettingByItsKey(String key, String value) throws IOException {
        Map<String, String> properties = shipped("tailrace-capture.json");
        properties.put(key, value);
        ConnectorSettings settings = new ConnectorSettings(properties);

        assertThat(settings.problems()).extracting(ConfigValue::name).containsExactly(key);
        assertThatThrownBy(() -> settings.config(Map.of())).hasMessageStartingWith(key + ": ");
    }

    @Test
    void leavesPlaceholdersToTheWorker() throws IOException {
        Map<String, String> properties = shipped("tailrace-capture.json");
        properties.put("tailrace.source.user", "${PATH}$${x}");

        assertThat(new ConnectorSettings(properties).config(Map.of()).source().user())
                .isEqualTo("${PATH}$${x}");
    }

    @Test
    void ignoresContracts() throws IOException {
        Map<String, String> properties = shipped("tailrace-capture.json");
        properties.put("tailrace.contracts.directory", "only-where-routers-run");

        assertThat(new ConnectorSettings(properties).problems()).isEmpty();
    }

    @Test
    void opensNoPortUnasked() throws IOException {
        Map<String, String> properties = shipped("tailrace-capture.json");
        properties.remove("tailrace.http.port");

        assertThat(new ConnectorSettings(properties).config(Map.of()).http().enabled())
                .isFalse();
    }

    @Test
    void findsProducerAmongConnectorsWithSimilarNames() {
        try (ProducerObserver observer = new ProducerObserver()) {
            observer.configure(Map.of("transactional.id", "group-big-shop-0"));
            observer.configure(Map.of("transactional.id", "group-shop-0", "compression.type", "lz4"));
        }

        assertThat(ProducerObserver.settingsOf("shop").map(ProducerSettings::compression))
                .contains("lz4");
        assertThat(ProducerObserver.settingsOf("big-shop").map(ProducerSettings::compression))
                .contains("none");
        assertThat(ProducerObserver.settingsOf("books")).isEmpty();
    }

    @Test
    void refusesProducerThatCannotSendEveryRow() {
        ProducerSettings producer = ProducerSettings.of(
                        Map.of("transactional.id", "a", "transaction.timeout.ms", "90000", "batch.size", "40000000"))
                .orElseThrow();

        assertThatThrownBy(() -> producer.requireSuitable(64 << 20))
                .hasMessageContainingAll("max.request.size", "buffer.memory", "batch.size", "transaction.timeout.ms");
    }

    private static Map<String, String> shipped(String file) throws IOException {
        Map<String, String> properties = new HashMap<>();
        new ObjectMapper()
                .readTree(Repository.path("connect-config/" + file).toFile())
                .path("config")
                .properties()
                .forEach(
                        entry -> properties.put(entry.getKey(), entry.getValue().textValue()));
        return properties;
    }
}
