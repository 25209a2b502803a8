package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.failure.FailureKind;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class FailureKindsTest {

    static Stream<Arguments> errors() {
        return Stream.of(
                Arguments.of(new TimeoutException("late"), FailureKind.TRANSIENT),
                Arguments.of(new NotEnoughReplicasException("2 of 3"), FailureKind.TRANSIENT),
                Arguments.of(new ThrottlingQuotaExceededException("slowly"), FailureKind.TRANSIENT),
                Arguments.of(new ProducerFencedException("another"), FailureKind.TRANSIENT),
                Arguments.of(new KafkaException("something"), FailureKind.TRANSIENT),
                Arguments.of(new IOException("reset"), FailureKind.TRANSIENT),
                Arguments.of(new TopicAuthorizationException("orders"), FailureKind.OPERATOR),
                Arguments.of(new SaslAuthenticationException("no"), FailureKind.OPERATOR),
                Arguments.of(new UnsatisfiedLinkError("rocksdb"), FailureKind.OPERATOR),
                Arguments.of(new AccessDeniedException("/state"), FailureKind.OPERATOR),
                Arguments.of(new SQLException("login", "28P01"), FailureKind.OPERATOR),
                Arguments.of(new RecordTooLargeException("2 MB"), FailureKind.ROW),
                Arguments.of(new InvalidTimestampException("old"), FailureKind.ROW),
                Arguments.of(new InvalidRecordException("schema"), FailureKind.ROW),
                Arguments.of(new SQLException("duplicate", "23505"), FailureKind.ROW));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void classifiesPlainAndWrappedErrors(Throwable error, FailureKind kind) {
        for (Throwable thrown :
                List.of(error, new KafkaException(error), new IllegalStateException(new KafkaException(error)))) {
            assertThat(FailureKinds.kindOf(thrown)).as("%s", thrown).contains(kind);
        }
    }

    @Test
    void unknownExceptionHasNoKind() {
        assertThat(FailureKinds.kindOf(new IllegalStateException("bug"))).isEmpty();
    }

    @Test
    void handlesCyclicCauseChain() {
        Exception inner = new Exception("inner");
        Exception outer = new Exception("outer", inner);
        inner.initCause(outer);

        assertThat(FailureKinds.causes(outer)).containsExactly(outer, inner);
        assertThat(FailureKinds.kindOf(outer)).isEmpty();
    }
}
