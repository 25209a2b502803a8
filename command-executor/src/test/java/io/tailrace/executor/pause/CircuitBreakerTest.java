package io.tailrace.executor.pause;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CircuitBreakerTest {

    private final CircuitBreaker breaker = new CircuitBreaker();

    @Test
    void opensAfterTenConsecutiveFailuresOnThreeKeys() {
        for (int n = 1; n < 10; n++) {
            assertThat(breaker.recordUnavailable("key-" + n % 3))
                    .as("after " + n)
                    .isFalse();
        }
        assertThat(breaker.recordUnavailable("key-0")).isTrue();
        assertThat(breaker.recordUnavailable("key-1"))
                .as("the count restarts after opening")
                .isFalse();
    }

    @Test
    void staysClosedWithOnlyTwoKeys() {
        for (int n = 1; n <= 50; n++) {
            assertThat(breaker.recordUnavailable("key-" + n % 2)).isFalse();
        }
        assertThat(breaker.recordUnavailable("key-2")).isTrue();
    }

    @Test
    void successResetsCount() {
        for (int n = 1; n < 10; n++) {
            breaker.recordUnavailable("key-" + n);
        }
        breaker.reset();
        for (int n = 1; n < 10; n++) {
            assertThat(breaker.recordUnavailable("key-" + n)).isFalse();
        }
        assertThat(breaker.recordUnavailable("key-10")).isTrue();
    }
}
