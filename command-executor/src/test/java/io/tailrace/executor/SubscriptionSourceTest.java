package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RetentionConfig;
import java.time.Clock;
import java.time.Duration;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.junit.jupiter.api.Test;

class SubscriptionSourceTest {

    private static final Duration WEEK = Duration.ofDays(7);

    @Test
    void aCopiedTopicIsReadFromItsStartOnlyIfTheInboxIsNeverPurged() {
        assertThat(firstRecord(WEEK, Duration.ZERO)).isInstanceOf(OffsetSpec.TimestampSpec.class);
        assertThat(firstRecord(Duration.ZERO, WEEK)).isInstanceOf(OffsetSpec.EarliestSpec.class);
    }

    private static OffsetSpec firstRecord(Duration done, Duration dead) {
        return SubscriptionSource.oldestDeduplicatedOffset(
                new RetentionConfig(done, dead, Duration.ofHours(6)), Clock.systemUTC());
    }
}
