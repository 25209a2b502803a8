package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;

class BootVersionCheckTest {

    @Test
    void refusesBoot3WithTheRemedy() {
        assertThatThrownBy(() -> BootVersionCheck.requireSupported("3.5.16"))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("Spring Boot 3.5.16: upgrade the application to Spring Boot 4.0 or newer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.0.0", "4.3.0-M1", "10.0.0"})
    void acceptsBoot4AndNewer(String version) {
        assertThatNoException().isThrownBy(() -> BootVersionCheck.requireSupported(version));
    }

    @Test
    void everyApplicationRunsTheCheck() {
        assertThat(new SpringApplication().getInitializers()).hasAtLeastOneElementOfType(BootVersionCheck.class);
    }
}
