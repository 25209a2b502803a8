package io.tailrace.operations.status;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.StartRefused;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.operations.OperationFailedException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;

/** The outcome of one read: a value, an error, or neither while the read is under way. */
public record Reading<T>(Optional<T> value, Optional<String> error) {

    public static <T> Reading<T> of(T value) {
        return new Reading<>(Optional.of(value), Optional.empty());
    }

    public static <T> Reading<T> failed(String error) {
        return new Reading<>(Optional.empty(), Optional.of(error));
    }

    public static <T> Reading<T> pending() {
        return new Reading<>(Optional.empty(), Optional.empty());
    }

    /** @param earlierError is returned without a read, which spares the wait for a server that has just failed */
    static <T> Reading<T> attempt(Optional<String> earlierError, Supplier<T> read) {
        try {
            return earlierError.isPresent() ? failed(earlierError.get()) : of(read.get());
        } catch (OperationFailedException | KafkaException | StartRefused e) {
            return failed(e.getMessage() + KafkaErrors.advice(e));
        }
    }

    /** Like {@link #attempt(Optional, Supplier)}, on a thread of its own. The result waits for that thread. */
    static <T> Supplier<Reading<T>> start(Optional<String> earlierError, Supplier<T> read) {
        var reading = CompletableFuture.supplyAsync(
                () -> attempt(earlierError, read), task -> Daemons.start("tailrace-status-read", task));
        return () -> {
            try {
                return reading.join();
            } catch (CompletionException e) {
                // The caller tells failures apart by their class.
                if (e.getCause() instanceof Error error) {
                    throw error;
                }
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        };
    }

    /** Like {@link #map}, for a step that may fail as a read does. */
    public <R> Reading<R> attempt(Function<T, R> step) {
        return value.map(known -> attempt(Optional.empty(), () -> step.apply(known)))
                .orElseGet(() -> new Reading<>(Optional.empty(), error));
    }

    public <R> Reading<R> map(Function<T, R> mapper) {
        return new Reading<>(value.map(mapper), error);
    }
}
