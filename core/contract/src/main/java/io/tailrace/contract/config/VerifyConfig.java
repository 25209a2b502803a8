package io.tailrace.contract.config;

import java.time.Duration;

/**
 * Configures how upkeep verifies recent rows.
 *
 * @param every time between passes; zero turns them off
 * @param maxRecords the most raw records that a pass covers, which bounds its cost
 */
public record VerifyConfig(Duration every, int maxRecords) {

    public VerifyConfig {
        ConfigKeys.VERIFY_EVERY.validate(every);
        ConfigKeys.VERIFY_MAX_RECORDS.validate(maxRecords);
    }
}
