package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.kafka.store.UnusableStateException;
import java.io.IOException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.StreamsException;
import org.apache.kafka.streams.errors.TaskMigratedException;
import org.junit.jupiter.api.Test;

class FailureClassifierTest {

    @Test
    void kafkaErrorsAreSystemicEvenWhenWrapped() {
        assertThat(FailureClassifier.isSystemic(new TimeoutException())).isTrue();
        assertThat(FailureClassifier.isSystemic(new TaskMigratedException("away")))
                .isTrue();
        assertThat(FailureClassifier.isSystemic(new IllegalStateException(new StreamsException("send"))))
                .isTrue();
    }

    @Test
    void unusableStateIsSystemic() {
        assertThat(FailureClassifier.isSystemic(new IllegalStateException(new UnusableStateException("torn"))))
                .isTrue();
    }

    @Test
    void otherErrorsAreNotSystemic() {
        assertThat(FailureClassifier.isSystemic(new IllegalStateException())).isFalse();
        assertThat(FailureClassifier.isSystemic(new IOException())).isFalse();
        Exception cyclic = new Exception();
        Exception wrapper = new Exception(cyclic);
        cyclic.initCause(wrapper);
        assertThat(FailureClassifier.isSystemic(cyclic)).isFalse();
    }
}
