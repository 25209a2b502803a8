package io.tailrace.engine.debezium;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.EngineConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DebeziumSettingsTest {

    private static final EngineConfig ENGINE = new EngineConfig(
            Optional.of(Duration.ofMillis(10)), 4_096, 16_384, 64L << 20, Duration.ofSeconds(1), Duration.ofSeconds(5));

    @ParameterizedTest
    @CsvSource({"::1, shop, source.host", "'a,b', shop, source.host", "db.example, shop+eu, source.database"})
    void refusesUnsupportedHostOrDatabaseName(String host, String database, String key) {
        assertThatThrownBy(() -> settings(host, database))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(key);
    }

    @Test
    void omitsEmptyPasswordSoPasswordFileApplies() {
        assertThat(settings("db.example", "größe 1")).doesNotContainKey("database.password");
    }

    private static Properties settings(String host, String database) {
        SourceConfig source =
                new SourceConfig(host, 5432, database, "app", Secret.of(""), "disable", TableNames.DEFAULT);
        return DebeziumSettings.of(source, ENGINE, "slot", "publication", "Store", "SELECT 1");
    }
}
