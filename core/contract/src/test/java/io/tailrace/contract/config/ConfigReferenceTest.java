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

    @Test
    void aSharedDescriptionIsPrintedOnceAtTheLeastNestedKey() {
        assertThat(ConfigReference.markdown())
                .containsOnlyOnce("The delay before the first retry.")
                .containsPattern("`router.retry.base` .* The delay before the first retry.")
                .containsPattern("`executor.retry.base` .* `10s` \\| As for `router.retry.base`.");
    }
}
