package io.tailrace.spring.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.messaging.handler.annotation.support.MethodArgumentNotValidException;
import org.springframework.util.backoff.ExponentialBackOff;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Retries every failure without end. Spring's default gives up after ten immediate attempts, so a short outage of the
 * database would lose events. A record that cannot be given to the method is retried too, because a deployment can mend
 * that and there is no dead letter to replay. Only a tombstone, or a record that the application's reader declines, is
 * skipped then.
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
                (record, failure) -> log.skipped(record, problem(failure).orElse("it failed too often")), delays);
        // Spring would skip a record at once for some exceptions, wherever they stand among the causes.
        handler.setClassifications(Map.of(), true);
        handler.setBackOffFunction((record, failure) -> isSkipped(record, failure) ? new FixedBackOff(0, 0) : delays);
        handler.setRetryListeners((record, failure, attempt) -> {
            if (!isSkipped(record, failure)) {
                problem(failure)
                        .ifPresentOrElse(
                                problem -> log.waiting(record, problem), () -> log.failed(record, failure, attempt));
            }
        });
        return handler;
    }

    private static boolean isSkipped(ConsumerRecord<?, ?> record, @Nullable Exception failure) {
        return unwrap(failure) instanceof EventConverter.Skipped
                || (record.value() == null && problem(failure).isPresent());
    }

    /** Says why the record cannot be given to the method, without its payload. Empty if the method itself has failed. */
    private static Optional<String> problem(@Nullable Exception failure) {
        Throwable cause = unwrap(failure);
        if (cause instanceof EventConverter.Unreadable) {
            return Optional.ofNullable(cause.getMessage());
        }
        if (cause instanceof MethodArgumentNotValidException) {
            return Optional.of("its payload fails validation");
        }
        if (cause == null || !isFromArguments(cause)) {
            return Optional.empty();
        }
        String message = String.valueOf(cause.getMessage());
        return Optional.of(
                message.startsWith("Missing header")
                        ? "the method needs a header that it lacks (%s)".formatted(message)
                        : "it does not fit the method's parameters (%s)"
                                .formatted(cause.getClass().getSimpleName()));
    }

    /** The method's own code may throw exceptions of the same classes, so only the stack tells. */
    private static boolean isFromArguments(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(2)
                .flatMap(each -> Stream.of(each.getStackTrace()))
                .anyMatch(frame -> frame.getMethodName().equals("getMethodArgumentValues"));
    }

    /** The container wraps the failure, but not for every callback. */
    private static @Nullable Throwable unwrap(@Nullable Exception failure) {
        return failure instanceof ListenerExecutionFailedException ? failure.getCause() : failure;
    }
}
