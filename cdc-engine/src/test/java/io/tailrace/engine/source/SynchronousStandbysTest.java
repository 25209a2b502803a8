package io.tailrace.engine.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.postgres.StandbyNames;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SynchronousStandbysTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "*",
                "\"*\"",
                "a,*",
                "ANY 1(*)",
                "FIRST 2 (a, *)",
                "2 (a,\"Tailrace-Stream-shop\")",
                "\"a\"\"\",*"
            })
    void matchesWildcardAndOwnName(String setting) {
        assertThat(StandbyNames.matches(setting, "shop")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a", "ANY 1 (a, b)", "\"a, *\"", "\"tailrace-stream-shop2\""})
    void doesNotMatchOtherNames(String setting) {
        assertThat(StandbyNames.matches(setting, "shop")).isFalse();
    }

    @Test
    void matchesTheNameAsTheServerTruncatesIt() {
        assertThat(StandbyNames.matches("\"tailrace-stream-" + "s".repeat(47) + "\"", "s".repeat(63)))
                .isTrue();
    }
}
