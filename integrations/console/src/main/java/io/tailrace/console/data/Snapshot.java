package io.tailrace.console.data;

import io.tailrace.contract.Deadline;
import io.tailrace.operations.OperationFailedException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the last result of a database or Kafka query for all viewers of the console. It is read again in the
 * background, and only when a page asks for it. A slow read is repeated less often. Thread-safe.
 */
public final class Snapshot<T> {

    private static final Logger LOG = LoggerFactory.getLogger(Snapshot.class);

    /**
     * @param value kept when a later read fails
     * @param error why the last read failed
     * @param isLoading whether the first result, or the first after an action, is still to come
     */
    public record State<T>(Optional<T> value, Optional<Instant> readAt, Optional<String> error, boolean isLoading) {}

    /** A result stays current for {@code factor} times the duration of its read, within the bounds. */
    public record Pace(Duration min, int factor, Duration max) {

        /** Keeps one connection busy for at most 1 % of the time. */
        public static final Pace DATABASE = new Pace(Duration.ofSeconds(5), 100, Duration.ofMinutes(5));

        /** For a scan of the command table, which takes up to 3 s: at most 0.5 % of the time. */
        public static final Pace TABLE_SCAN = new Pace(Duration.ofSeconds(5), 200, Duration.ofMinutes(10));

        public static final Pace KAFKA = new Pace(Duration.ofSeconds(5), 100, Duration.ofSeconds(30));

        public Duration after(Duration read) {
            return Collections.min(List.of(max, Collections.max(List.of(min, read.multipliedBy(factor)))));
        }
    }

    private static final Duration MAX_ERROR_DELAY = Duration.ofSeconds(20);

    /** The time that a snapshot gets for its next read before it counts as left over. */
    private static final Duration GRACE = Duration.ofMinutes(1);

    /** A result rests for this many times as long as nobody has asked for it. */
    private static final int REST_FACTOR = 4;

    private final Supplier<T> read;
    private final Pace pace;
    private final Function<T, Optional<Duration>> measuredDuration;
    private final Executor worker;
    private final Clock clock;

    private State<T> state = new State<>(Optional.empty(), Optional.empty(), Optional.empty(), true);
    private Instant expiresAt = Instant.MIN;
    private Optional<Instant> askedAt = Optional.empty();
    private Instant restsUntil = Instant.MIN;
    private boolean isReading;
    private long invalidations;

    Snapshot(Supplier<T> read, Pace pace, Executor worker, Clock clock) {
        this(read, pace, _ -> Optional.empty(), worker, clock);
    }

    /** @param measuredDuration for a read that times its own work; the pace then applies from the first read on */
    Snapshot(
            Supplier<T> read,
            Pace pace,
            Function<T, Optional<Duration>> measuredDuration,
            Executor worker,
            Clock clock) {
        this.read = read;
        this.measuredDuration = measuredDuration;
        this.pace = pace;
        this.worker = worker;
        this.clock = clock;
    }

    /**
     * Slows the reads down to {@link Pace#TABLE_SCAN} while only open tabs want them.
     *
     * @param isAsked whether a person has just loaded the page, which restores the snapshot's own pace
     */
    public synchronized void restUnless(boolean isAsked) {
        if (isAsked || askedAt.isEmpty()) {
            askedAt = Optional.of(clock.instant());
            restsUntil = Instant.MIN;
        }
    }

    /** Starts a read if the result has expired, and waits for it until the deadline. */
    public synchronized State<T> get(Deadline deadline) {
        Instant now = clock.instant();
        boolean isCurrent = now.isBefore(expiresAt) || now.isBefore(restsUntil);
        if (!isReading && (state.isLoading() || !isCurrent)) {
            long seen = invalidations;
            try {
                worker.execute(() -> refresh(seen));
                isReading = true;
            } catch (RejectedExecutionException busy) {
                return state;
            }
        }
        try {
            while (isReading && !deadline.isExpired()) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline.remainingNanos());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return state;
    }

    /** How long ago the read of that state began; empty if it has no value. */
    public Optional<Duration> age(State<T> seen) {
        return seen.readAt().map(at -> Duration.between(at, clock.instant()));
    }

    /** Whether that state is older than any that an open page would have, because it is from an earlier visit. */
    public boolean isLeftOver(State<T> seen) {
        return age(seen)
                .filter(age -> age.compareTo(pace.max().plus(GRACE)) > 0)
                .isPresent();
    }

    /** Whether a newer state than this one is being read, or has arrived. */
    public synchronized boolean isSuperseded(State<T> seen) {
        return isReading || !state.readAt().equals(seen.readAt());
    }

    /** Makes the next page read again, even if a read is under way. */
    public synchronized void invalidate() {
        invalidations++;
        askedAt = Optional.empty();
        state = new State<>(state.value(), state.readAt(), state.error(), true);
    }

    private void refresh(long seen) {
        Instant start = clock.instant();
        Optional<T> value = Optional.empty();
        String error = "the read failed; see the console's log";
        try {
            value = Optional.of(read.get());
        } catch (OperationFailedException | KafkaException | IllegalArgumentException e) {
            error = Objects.requireNonNullElse(e.getMessage(), e.toString());
        } catch (RuntimeException bug) {
            LOG.error("The console failed to read data", bug);
        } finally {
            finish(seen, start, value, error);
        }
    }

    private synchronized void finish(long seen, Instant start, Optional<T> value, String error) {
        Instant now = clock.instant();
        Duration delay = pace.after(Duration.between(start, now));
        boolean isOutdated = seen != invalidations;
        if (value.isPresent()) {
            // The first read also loads classes and fills indexes, so its duration says little.
            Duration usual = state.value().isEmpty() ? pace.min() : delay;
            expiresAt =
                    now.plus(value.flatMap(measuredDuration).map(pace::after).orElse(usual));
            Duration unasked = Duration.between(askedAt.orElse(start), start);
            Duration longestRest = Pace.TABLE_SCAN.after(Duration.between(start, now));
            restsUntil = now.plus(Collections.min(List.of(unasked.multipliedBy(REST_FACTOR), longestRest)));
            state = new State<>(value, Optional.of(start), Optional.empty(), isOutdated);
        } else {
            expiresAt = now.plus(Collections.min(List.of(delay, MAX_ERROR_DELAY)));
            state = new State<>(state.value(), state.readAt(), Optional.of(error), isOutdated);
        }
        isReading = false;
        notifyAll();
    }
}
