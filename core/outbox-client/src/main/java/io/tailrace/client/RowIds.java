package io.tailrace.client;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * Makes version 7 ids as {@code new_id()} does, by the database's clock. Thread-safe.
 *
 * <p>{@code verify} and {@code trace} find an event by the time in its id, so a wrong clock of the application must not
 * get into it. This class reads the time from an id that the database made, and counts on from there for a second.
 */
final class RowIds {

    /** Bounds the error, whether the application's clock jumps or the database's answer is late. */
    private static final Duration VALIDITY = Duration.ofSeconds(1);

    /** An id has 48 bits of milliseconds, and 12 bits of their fraction. */
    private static final long TICKS_PER_SECOND = 1_000L << 12;

    private final Clock clock;
    private Instant asked = Instant.MIN;
    private Instant answered = Instant.MAX;
    private long answeredTicks;
    private long lastTicks;

    RowIds(Clock clock) {
        this.clock = clock;
    }

    /** Returns the time to pass to {@link #follow}. Call it before the statement is sent. */
    Instant now() {
        return clock.instant();
    }

    /** Takes the time from an id that the database has just made. */
    synchronized void follow(UUID made, Instant sent) {
        if (made.version() == 7) {
            long high = made.getMostSignificantBits();
            asked = sent;
            answered = clock.instant();
            answeredTicks = (high >>> 16 << 12) | (high & 0xFFF);
            advance(answeredTicks);
        }
    }

    /** Returns an id above the earlier ones; empty if the database must make the next id. */
    Optional<UUID> next() {
        long ticks;
        synchronized (this) {
            Instant now = clock.instant();
            if (now.isBefore(answered) || now.isBefore(asked) || now.isAfter(asked.plus(VALIDITY))) {
                return Optional.empty();
            }
            ticks = advance(answeredTicks + Duration.between(answered, now).toNanos() * 4_096 / 1_000_000);
        }
        // The second half of a version 4 id has the same variant bits. It must be secret: an id can cancel a command.
        return Optional.of(new UUID(
                (ticks >>> 12 << 16) | 0x7000 | (ticks & 0xFFF),
                UUID.randomUUID().getLeastSignificantBits()));
    }

    /** Goes back only if the database's clock has, by more than a late answer explains. */
    private long advance(long ticks) {
        lastTicks = ticks > lastTicks || lastTicks - ticks > TICKS_PER_SECOND ? ticks : lastTicks + 1;
        return lastTicks;
    }
}
