package io.tailrace.spring.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KeyDefinition;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class PropertyNamesTest {
    @Test
    void everyKeyBindsAsAPropertyAndAsAVariable() {
        for (KeyDefinition key : PropertyNames.KEYS) {
            String property = "tailrace." + key.path().replace("[]", "[0]").replace("*", "own");
            String variable = property.toUpperCase(Locale.ROOT).replace("]", "").replaceAll("[.\\[]", "_");
            for (String name : List.of(property, variable.replace("-", ""), variable.replace('-', '_'))) {
                assertThat(PropertyNames.find(name, !name.equals(property)).map(PropertyNames.Match::key))
                        .as(name)
                        .contains(key);
            }
        }
    }
}
