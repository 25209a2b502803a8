package io.tailrace.contract.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConfigReferenceTest {

    @Test
    void everyDefaultCanBeReadBackAndLiesInItsRange() {
        // The reader goes the same way for a default as for a value of the file, so this is one reading of everything.
        assertThat(ConfigFixture.problems(ConfigFixture.least())).isEmpty();
    }

    @Test
    void noKeyIsListedTwice() {
        assertThat(Keys.ALL.stream().map(Key::path)).doesNotHaveDuplicates();
    }
}
