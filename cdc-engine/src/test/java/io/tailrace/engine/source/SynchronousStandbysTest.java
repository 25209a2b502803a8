package io.tailrace.engine.source;

import static org.assertj.core.api.Assertions.assertThat;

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
        assertThat(SynchronousStandbys.matches(setting, "shop")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a", "ANY 1 (a, b)", "\"a, *\"", "\"tailrace-stream-shop2\""})
    void doesNotMatchOtherNames(String setting) {
        assertThat(SynchronousStandbys.matches(setting, "shop")).isFalse();
    }

    @Test
    void matchesTheNameAsTheServerTruncatesIt() {
        assertThat(SynchronousStandbys.matches("\"tailrace-stream-" + "s".repeat(47) + "\"", "s".repeat(63)))
                .isTrue();
    }
}
