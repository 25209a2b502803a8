package io.tailrace.spring;

import static io.tailrace.spring.AutoConfigurationTest.OFFLINE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests the configuration that results from Spring's properties. Nothing connects. */
class ConnectionsTest {
    @TempDir
    Path directory;

    @Test
    void takesAddressesAndSecuritySettings() throws IOException {
        withFile("source: {name: first}")
                .withPropertyValues(
                        "spring.datasource.url=jdbc:postgresql://db.invalid:6000/shop?ssl=true&socketTimeout=9&channelBinding=require&password=%24%7Bx",
                        "spring.datasource.hikari.data-source-properties.sslrootcert=ca.pem",
                        "spring.kafka.security.protocol=SASL_SSL",
                        "spring.kafka.properties.sasl.mechanism=PLAIN",
                        "spring.kafka.client-id=shop")
                .run(context -> {
                    var config = context.getBean(TailraceConfig.class);
                    assertThat(config.source().name()).isEqualTo("first");
                    assertThat(config.source().jdbcUrl())
                            .isEqualTo("jdbc:postgresql://db.invalid:6000/shop?sslmode=verify-full");
                    assertThat(config.source().password().reveal()).isEqualTo("${x");
                    assertThat(config.source().properties()).containsOnlyKeys("channelBinding", "sslrootcert", "user");
                    assertThat(config.kafka().bootstrapServers()).isEqualTo("kafka.invalid:9092");
                    assertThat(config.kafka().properties())
                            .isEqualTo(Map.of("security.protocol", "SASL_SSL", "sasl.mechanism", "PLAIN"));
                });
    }

    @Test
    void addressesInTheFileGetNoCredentialsFromSpring() throws IOException {
        withFile("source: {host: other.invalid, database: d, user: u}\nkafka: {bootstrap-servers: 'other.invalid:1'}")
                .withPropertyValues("spring.datasource.password=p", "spring.kafka.security.protocol=SSL")
                .run(context -> {
                    var config = context.getBean(TailraceConfig.class);
                    assertThat(config.source().host()).isEqualTo("other.invalid");
                    assertThat(config.source().sslMode()).isEqualTo("verify-full");
                    assertThat(config.source().password().reveal()).isEmpty();
                    assertThat(config.kafka()).isEqualTo(new KafkaConfig("other.invalid:1", Map.of()));
                });
    }

    @Test
    void takesSeveralHosts() throws IOException {
        withFile("")
                .withPropertyValues(
                        "spring.datasource.url=jdbc:postgresql://a.invalid:6000,b.invalid/shop?targetServerType=primary")
                .run(
                        context -> assertThat(context.getBean(TailraceConfig.class)
                                        .source()
                                        .jdbcUrl())
                                .isEqualTo(
                                        "jdbc:postgresql://a.invalid:6000,b.invalid:5432/shop?sslmode=prefer&targetServerType=preferPrimary"));
    }

    private ApplicationContextRunner withFile(String yaml) throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), "namespace: shop\n" + yaml);
        return OFFLINE.withConfiguration(
                        AutoConfigurations.of(KafkaAutoConfiguration.class, SslAutoConfiguration.class))
                .withPropertyValues("tailrace.config=" + file, "spring.kafka.bootstrap-servers=kafka.invalid:9092");
    }
}
