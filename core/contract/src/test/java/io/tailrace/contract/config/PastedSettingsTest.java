package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.problems;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PastedSettingsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            source.host             | jdbc:postgresql://db/shop?password=s3cret | host, port, database
            source.host             | postgres://app:s3cret@db:5432/shop        | host, port, database
            source.host             | host=db password=s3cret                   | host, port, database
            source.host             | app:s3cret@db                             | host, port, database
            source.database         | postgres://app:s3cret@db/shop             | host, port, database
            source.url              | postgres://app:s3cret@db/shop             | host, port, database
            source.host             | db:5432                                   | the setting port
            source.host             | [::1]:5432                                | the setting port
            http.host               | 0.0.0.0:9464                              | the setting port
            source.host             | /var/run/postgresql                       | socket
            kafka.bootstrap-servers | SASL_SSL://one:9092                       | security.protocol: SASL_SSL
            kafka.bootstrap-servers | kafka://app:s3cret@one:9092               | sasl.jaas.config
            kafka.bootstrap-servers | one:9092,two                              | address 2
            kafka.bootstrap-servers | one:90920                                 | address 1
            """)
    void invalidAddressGivesAdviceWithoutPassword(String key, String value, String advice) {
        assertThat(problems(minimalWith(key, value)))
                .singleElement()
                .asString()
                .startsWith(key)
                .contains(advice)
                .doesNotContain("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"db_1", " db ", "::1", "[::1]", "one:5433,two"})
    void acceptsHostsSupportedByDriver(String host) {
        assertThat(read(minimalWith("source.host", host)).source().host()).isEqualTo(host.strip());
    }

    @Test
    void normalizesCommonBrokerListFormats() {
        for (Object servers : List.of(
                List.of("one:1", "[::1]:2"),
                "one:1 [::1]:2",
                " one:1 , [::1]:2,",
                "one:1;[::1]:2",
                "SSL://one:1/,SSL://[::1]:2")) {
            assertThat(read(minimalWith(
                                    "kafka.bootstrap-servers", servers, "kafka.properties.security.protocol", "SSL"))
                            .kafka()
                            .bootstrapServers())
                    .isEqualTo("one:1,[::1]:2");
        }
    }

    @Test
    void flattensPropertiesAndRejectsDuplicates() {
        assertThat(read(minimalWith(
                                "kafka.properties.linger.ms",
                                5,
                                "kafka.properties.ssl.enabled.protocols",
                                List.of("TLSv1.2", "TLSv1.3")))
                        .kafka()
                        .properties())
                .isEqualTo(Map.of("linger.ms", "5", "ssl.enabled.protocols", "TLSv1.2,TLSv1.3"));
        assertThat(problems(minimalWith("kafka.properties", Map.of("linger.ms", 5, "linger", Map.of("ms", 6)))))
                .singleElement()
                .asString()
                .contains("kafka.properties.linger.ms", "twice");
    }

    @Test
    void dottedKeySuggestsNestedForm() {
        Map<String, Object> tree = minimalWith("http.enabled", "True");
        tree.put("source.port", "1");
        assertThat(problems(tree)).singleElement().asString().contains("source: {port: …}");
    }

    @Test
    void nameOfTheDatabaseAsLibpqCallsItSuggestsItsKey() {
        assertThat(problems(minimalWith("source.dbname", "shop")))
                .singleElement()
                .asString()
                .contains("did you mean source.database?");
    }

    @Test
    void missingSpaceAfterColonDoesNotLeakValue() {
        assertThat(problems(minimalWith("source.password:s3cret", "")))
                .singleElement()
                .asString()
                .contains("space after the colon")
                .doesNotContain("s3cret");
    }
}
