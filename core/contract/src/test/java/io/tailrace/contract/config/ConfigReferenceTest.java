package io.tailrace.contract.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConfigReferenceTest {

    @Test
    void allDefaultsAreValid() {
        // Defaults are parsed and validated like configured values.
        assertThat(ConfigFixture.problems(ConfigFixture.minimal())).isEmpty();
    }

    @Test
    void noKeyIsListedTwice() {
        assertThat(ConfigKeys.ALL.stream().map(ConfigKey::path)).doesNotHaveDuplicates();
    }
}
