package io.tailrace.localservers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;

class BrokerAdviceTest {

    @Test
    void blamesATimeoutOnTheLoadAndNotOnAnotherProcess() {
        Throwable registration = new IllegalStateException(new RuntimeException(new CancellationException()));
        assertThat(BrokerAdvice.explain(registration)).contains("overloaded");
        assertThat(BrokerAdvice.explain(new IllegalStateException("Failed to acquire lock")))
                .contains("another process");
    }
}
