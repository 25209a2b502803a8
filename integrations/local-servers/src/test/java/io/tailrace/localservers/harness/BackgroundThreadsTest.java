package io.tailrace.localservers.harness;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class BackgroundThreadsTest {

    @Test
    void errorInTaskIsReported() {
        AssertionError error = new AssertionError("wrong order");
        BackgroundThreads threads = new BackgroundThreads();
        threads.start("checker", () -> {
            throw error;
        });
        threads.close();
        assertThatThrownBy(threads::requireHealthy).hasCause(error);
    }
}
