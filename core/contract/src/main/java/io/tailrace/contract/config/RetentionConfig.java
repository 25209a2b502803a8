package io.tailrace.contract.config;

import java.time.Duration;
import java.time.Instant;

/**
 * Configures how long finished rows and dead letters are kept. A retention of zero is unlimited.
 *
 * @param done retention of delivered, completed and cancelled rows
 * @param dead retention of dead letters and dead command rows, counted from the final failure
 * @param every time between purges
 */
public record RetentionConfig(Duration done, Duration dead, Duration every) {

    /** As long as topics keep an event by default, and so could bring it again. */
    private static final Duration DEFAULT_INBOX = Duration.ofDays(30);

    public RetentionConfig {
        ConfigKeys.RETENTION_DONE.validate(done);
        ConfigKeys.RETENTION_DEAD.validate(dead);
        ConfigKeys.RETENTION_EVERY.validate(every);
    }

    /** Returns the retention of finished inbox rows, by which a subscription recognizes duplicates. Zero is unlimited. */
    public Duration inbox() {
        Duration least = dead.isZero() ? DEFAULT_INBOX : dead;
        return done.isZero() || done.compareTo(least) >= 0 ? done : least;
    }

    /**
     * Returns the time from which the inbox has a row for each handled event. It leaves a tenth of the retention for
     * the work that relies on those rows.
     */
    public Instant oldestDeduplicated(Instant now) {
        Instant oldest = now.minus(inbox().multipliedBy(9).dividedBy(10));
        return inbox().isZero() || oldest.isBefore(Instant.EPOCH) ? Instant.EPOCH : oldest;
    }
}
