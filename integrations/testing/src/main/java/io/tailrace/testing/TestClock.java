package io.tailrace.testing;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;

/** A clock that follows the system clock until a test freezes it at an instant. Thread-safe. */
final class TestClock extends Clock {

    private final Clock systemClock = Clock.systemUTC();
    private volatile @Nullable Instant fixedTime;

    /** Returns null until the clock is set. */
    @Nullable
    Instant fixedTime() {
        return fixedTime;
    }

    void set(@Nullable Instant instant) {
        fixedTime = instant;
    }

    @Override
    public Instant instant() {
        Instant fixed = fixedTime;
        return fixed == null ? systemClock.instant() : fixed;
    }

    @Override
    public ZoneId getZone() {
        return systemClock.getZone();
    }

    @Override
    @SuppressWarnings("UnnecessaryMethodReference") // With "this", the method would call itself.
    public Clock withZone(ZoneId zone) {
        InstantSource source = this::instant;
        return source.withZone(zone);
    }
}
