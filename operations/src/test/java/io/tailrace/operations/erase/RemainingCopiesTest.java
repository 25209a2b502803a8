package io.tailrace.operations.erase;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemainingCopiesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            delete         | 2592000000          | 604800000           | false | DATE    | 2030-02-07T00:10:00Z
            compact,delete | 86400000            | 3600000             | false | DATE    | 2030-01-02T01:10:00Z
            delete         | 86400000            | 3600000             | true  | DATE    | 2030-01-02T01:10:00Z
            delete         | -1                  | 604800000           | true  | TRIMMED |
            delete         | -1                  | 604800000           | false | NONE    |
            delete         | 9223372036854775807 | 604800000           | false | NONE    |
            delete         | 86400000            | 9223372036854775807 | false | NONE    |
            compact        | 86400000            | 604800000           | false | NONE    |
            delete         | 86400000            |                     | false | UNKNOWN |
                           |                     |                     | true  | UNKNOWN |
            """)
    void boundFollowsTheTopicsSettings(
            @Nullable String policy,
            @Nullable String retention,
            @Nullable String segment,
            boolean isTended,
            RemainingCopies.Bound bound,
            @Nullable Instant until) {
        Map<String, String> settings = new HashMap<>();
        Optional.ofNullable(policy).ifPresent(value -> settings.put("cleanup.policy", value));
        Optional.ofNullable(retention).ifPresent(value -> settings.put("retention.ms", value));
        Optional.ofNullable(segment).ifPresent(value -> settings.put("segment.ms", value));

        assertThat(RemainingCopies.of("t", true, isTended, settings, Instant.parse("2030-01-01T00:00:00Z")))
                .isEqualTo(new RemainingCopies("t", true, bound, Optional.ofNullable(until)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            604800000           | 604800000 | 691200000           | true  | DATE    | 2030-01-16T00:00:00Z
            14400000            | 0         | 691200000           | true  | DATE    | 2030-01-10T00:00:00Z
            86400000            | 691200000 | 691200000           | true  | DATE    | 2030-01-11T00:00:00Z
            9223372036854775807 | 0         | 691200000           | true  | DATE    | 2030-01-18T00:00:00Z
            604800000           | 604800000 | 9223372036854775807 | true  | NONE    |
            604800000           | 604800000 | 691200000           | false | NONE    |
            604800000           | 604800000 |                     | true  | UNKNOWN |
            """)
    void compactedTopicHasADateOnlyWithAMaximumLagAndARouter(
            String segment,
            String minLag,
            @Nullable String maxLag,
            boolean isTended,
            RemainingCopies.Bound bound,
            @Nullable Instant until) {
        Map<String, String> settings = new HashMap<>(
                Map.of("cleanup.policy", "compact", "segment.ms", segment, "min.compaction.lag.ms", minLag));
        Optional.ofNullable(maxLag).ifPresent(value -> settings.put("max.compaction.lag.ms", value));

        assertThat(RemainingCopies.of("t", true, isTended, settings, Instant.parse("2030-01-01T00:00:00Z")))
                .isEqualTo(new RemainingCopies("t", true, bound, Optional.ofNullable(until)));
    }
}
