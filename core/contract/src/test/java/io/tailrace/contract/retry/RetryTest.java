package io.tailrace.contract.retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.DoubleRange;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class RetryTest {

    @Property
    void delayIsExponentialWithJitterAndCap(
            @ForAll @IntRange(min = 1, max = 1000) int attempts,
            @ForAll @DoubleRange(max = 1, maxIncluded = false) double random) {
        double exact = 10_000 * Math.pow(2, attempts - 1);
        long wait = RetryPolicy.EVENTS.waitAfter(attempts, random).toMillis();
        assertThat(wait)
                .isBetween((long) Math.min(300_000, exact * 0.8), (long) Math.min(300_000, Math.ceil(exact * 1.2)));
    }

    @Test
    void jitterIsWithinTwentyPercent() {
        assertThat(RetryPolicy.COMMANDS.waitAfter(1, 0)).isEqualTo(Duration.ofSeconds(8));
        assertThat(RetryPolicy.COMMANDS.waitAfter(1, 0.5)).isEqualTo(Duration.ofSeconds(10));
        assertThat(RetryPolicy.COMMANDS.waitAfter(2, 0.999999999)).isEqualTo(Duration.ofSeconds(24));
        assertThat(RetryPolicy.COMMANDS.waitAfter(7, 0.9)).isEqualTo(Duration.ofMinutes(10));
    }

    @Test
    void defaultsToFiveAttemptsAndRejectsInvalidPolicies() {
        assertThat(RetryPolicy.EVENTS.isExhausted(4)).isFalse();
        assertThat(RetryPolicy.EVENTS.isExhausted(5)).isTrue();
        assertThatThrownBy(() -> new RetryPolicy(Duration.ofSeconds(2), Duration.ofSeconds(1), 5))
                .hasMessageContaining("cap");
        assertThatThrownBy(() -> new RetryPolicy(Duration.ZERO, Duration.ofSeconds(1), 5))
                .hasMessageContaining("base");
        assertThatThrownBy(() -> new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(1), 0))
                .hasMessageContaining("1 to 1000");
    }

    @Property
    void boundedTextFitsAndIsWellFormed(@ForAll String text, @ForAll @IntRange(max = 40) int maxBytes) {
        String bounded = ErrorDetails.truncate(text, maxBytes);
        byte[] bytes = bounded.getBytes(StandardCharsets.UTF_8);
        assertThat(bytes.length).isLessThanOrEqualTo(maxBytes);
        assertThat(new String(bytes, StandardCharsets.UTF_8)).isEqualTo(bounded).doesNotContain("\0");
    }

    @Test
    void capturesCyclicOversizedAndThrowingExceptions() {
        RuntimeException cyclic = new RuntimeException("a\0b\ud800c€") {
            @Override
            public synchronized Throwable getCause() {
                return this;
            }
        };
        ErrorDetails details = ErrorDetails.of(cyclic);
        assertThat(details.message()).isEqualTo("a\ufffdb\ufffdc€");
        assertThat(details.stack()).endsWith("further causes are omitted: they repeat or exceed the size limit\n");
        assertThat(ErrorDetails.of(new RuntimeException((String) null)).message())
                .isEmpty();
        ErrorDetails huge = ErrorDetails.of(new RuntimeException("x".repeat(5_000_000)));
        assertThat(huge.message()).hasSize(ErrorDetails.MAX_MESSAGE_BYTES);
        assertThat(huge.stack()).hasSizeLessThan(ErrorDetails.MAX_STACK_BYTES);
        Throwable deep = new IllegalStateException("the root");
        for (int i = 0; i < 3; i++) {
            deep = new RuntimeException("level " + i, deep);
        }
        assertThat(ErrorDetails.of(deep).stack()).contains("caused by java.lang.IllegalStateException: the root");
        RuntimeException hostile = new RuntimeException() {
            @Override
            public String getMessage() {
                throw new IllegalStateException("no message for you");
            }
        };
        assertThat(ErrorDetails.of(hostile).message()).contains("could not be read");
        assertThat(ErrorDetails.of(hostile).stack()).isNotEmpty();
    }
}
