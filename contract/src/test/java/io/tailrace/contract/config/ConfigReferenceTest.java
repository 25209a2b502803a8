package io.tailrace.contract.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConfigReferenceTest {

    @Test
    void allDefaultsAreValid() {
        // Defaults are parsed and validated like configured values.
        assertThat(ConfigFixture.problems(ConfigFixture.least())).isEmpty();
    }

    @Test
    void noKeyIsListedTwice() {
        assertThat(Keys.ALL.stream().map(Key::path)).doesNotHaveDuplicates();
    }
}
