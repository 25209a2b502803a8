package io.tailrace.contract.config;

import java.time.Duration;

/**
 * Configures how upkeep verifies recent rows.
 *
 * @param every time between passes; zero turns them off
 * @param maxRecords the most raw records that a pass covers, which bounds its cost
 */
public record VerifyConfig(Duration every, int maxRecords) {

    static final Duration DEFAULT_INTERVAL = Duration.ofMinutes(5);
    static final int DEFAULT_MAX_RECORDS = 250_000;

    public VerifyConfig {
        ConfigKeys.VERIFY_EVERY.validate(every);
        ConfigKeys.VERIFY_MAX_RECORDS.validate(maxRecords);
    }

    public static VerifyConfig byDefault() {
        return new VerifyConfig(DEFAULT_INTERVAL, DEFAULT_MAX_RECORDS);
    }
}
