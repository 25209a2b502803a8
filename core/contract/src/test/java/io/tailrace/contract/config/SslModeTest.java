package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.read;
import static io.tailrace.contract.config.ConfigFixture.withSources;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when the database's server is verified, and by which authorities. */
class SslModeTest {

    @ParameterizedTest
    @ValueSource(
            strings = {"db", "192.0.2.1", "[2001:db8::1]", "localhost.example", "127.0.0.1.example", "db:1,localhost"})
    void anotherHostIsVerifiedByTheAuthoritiesOfTheJvm(String host) {
        assertThat(tls(minimalWith("source.host", host))).isEqualTo("verify-full system");
        assertThat(tls(minimalWith("source.host", host, "source.sslmode", "auto", "source.sslkey", "client.p12")))
                .isEqualTo("verify-full system");
        assertThat(tls(withSources(Map.of("host", host, "database", "shop", "user", "app"))))
                .isEqualTo("verify-full system");
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "LOCALHOST", "127.0.0.1", "127.8.9.10", "::1", "[::1]:1,localhost:2,[::1]"})
    void loopbackAddressNeedsNoTls(String host) {
        assertThat(tls(minimalWith("source.host", host))).isEqualTo("prefer -");
    }

    @Test
    void whatTheUserStatesIsUsed() {
        assertThat(tls(minimalWith("source.host", "db", "source.sslmode", "prefer")))
                .isEqualTo("prefer -");
        assertThat(tls(minimalWith("source.host", "db", "source.sslmode", "verify-full")))
                .isEqualTo("verify-full -");
        assertThat(tls(minimalWith("source.sslrootcert", "ca.pem"))).isEqualTo("verify-full ca.pem");
        assertThat(tls(minimalWith("source.host", "db", "source.properties.sslfactory", "shop.OwnFactory")))
                .isEqualTo("verify-full -");
    }

    private static String tls(Map<String, Object> tree) {
        SourceConfig source = read(tree).source();
        return source.sslMode() + " "
                + source.properties()
                        .getOrDefault("sslrootcert", Secret.of("-"))
                        .reveal();
    }
}
