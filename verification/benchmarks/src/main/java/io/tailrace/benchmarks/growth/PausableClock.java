package io.tailrace.benchmarks.growth;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/** The system's time, less the pauses. Thread-safe. */
final class PausableClock implements InstantSource {
    private Duration offset = Duration.ZERO;
    private @Nullable Instant pausedAt;

    @Override
    public synchronized Instant instant() {
        return (pausedAt == null ? Instant.now() : pausedAt).plus(offset);
    }

    synchronized void pause() {
        pausedAt = Instant.now();
    }

    synchronized void resume() {
        if (pausedAt != null) {
            offset = offset.minus(Duration.between(pausedAt, Instant.now()));
            pausedAt = null;
        }
    }

    synchronized void skip(Duration duration) {
        offset = offset.plus(duration);
    }
}
