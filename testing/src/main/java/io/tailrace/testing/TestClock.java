package io.tailrace.testing;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;

/** A clock that follows the system clock until a test freezes it at an instant. Thread-safe. */
final class TestClock extends Clock {

    private final Clock real = Clock.systemUTC();
    private volatile @Nullable Instant setting;

    /** Returns null until the clock is set. */
    @Nullable
    Instant setting() {
        return setting;
    }

    void set(Instant instant) {
        setting = instant;
    }

    @Override
    public Instant instant() {
        Instant still = setting;
        return still == null ? real.instant() : still;
    }

    @Override
    public ZoneId getZone() {
        return real.getZone();
    }

    @Override
    public Clock withZone(ZoneId zone) {
        InstantSource source = this::instant;
        return source.withZone(zone);
    }
}
