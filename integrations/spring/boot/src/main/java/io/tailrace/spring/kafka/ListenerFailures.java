package io.tailrace.spring.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.messaging.handler.annotation.support.MethodArgumentNotValidException;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Skips a record that can never be read, and retries every other failure without end. Spring's default gives up after
 * ten immediate attempts, so a short outage of the database would lose events. An unknown version or a payload that
 * does not fit its type is retried too, because a deployment can mend it and there is no dead letter to replay.
 */
final class ListenerFailures {
    private static final Duration FIRST_DELAY = Duration.ofMillis(100);

    /** Far below the five minutes after which a group drops a consumer that does not poll. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(30);

    private ListenerFailures() {}

    static DefaultErrorHandler handler(ListenerLog log) {
        var delays = new ExponentialBackOff(FIRST_DELAY.toMillis(), 2);
        delays.setMaxInterval(MAX_DELAY.toMillis());
        var handler = new DefaultErrorHandler(
                (record, failure) -> log.skipped(record, lastingProblem(failure).orElse("it failed too often")),
                delays);
        handler.setClassifications(
                Map.of(EventConverter.Incomplete.class, false, MethodArgumentNotValidException.class, false), true);
        handler.setRetryListeners((record, failure, attempt) -> {
            if (lastingProblem(failure).isPresent()) {
                return;
            }
            if (failure != null && failure.getCause() instanceof EventConverter.Unreadable unreadable) {
                log.waiting(record, String.valueOf(unreadable.getMessage()));
            } else {
                log.failed(record, failure, attempt);
            }
        });
        return handler;
    }

    /** The container has wrapped the failure. */
    private static Optional<String> lastingProblem(@Nullable Exception failure) {
        Throwable cause = failure == null ? null : failure.getCause();
        if (cause instanceof MethodArgumentNotValidException) {
            return Optional.of("its payload fails validation");
        }
        return cause instanceof EventConverter.Incomplete ? Optional.ofNullable(cause.getMessage()) : Optional.empty();
    }
}
