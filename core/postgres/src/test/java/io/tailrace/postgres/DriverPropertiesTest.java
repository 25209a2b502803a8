package io.tailrace.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.DriverProperties;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.postgresql.PGProperty;

class DriverPropertiesTest {
    @Test
    void classifiesEveryDriverProperty() {
        assertThat(DriverProperties.knownNames())
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(PGProperty.values()).map(PGProperty::getName).toList());
    }
}
