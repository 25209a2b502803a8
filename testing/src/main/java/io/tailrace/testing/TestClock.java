package io.tailrace.testing;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;

/** That of the machine until it is set; then it stands still. Thread-safe. */
final class TestClock extends Clock {

    private final Clock real = Clock.systemUTC();
    private volatile @Nullable Instant setting;

    /** Null until it is set. */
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
