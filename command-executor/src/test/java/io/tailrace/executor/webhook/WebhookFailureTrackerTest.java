package io.tailrace.executor.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WebhookFailureTrackerTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            # kind, failing rows, who has accepted a row, hours, uses an attempt
            SERVER_ERROR,    1, nobody,   23, false
            SERVER_ERROR,    1, nobody,   24, true
            SERVER_ERROR,    3, webhook,   0, true
            SERVER_ERROR,    2, server,    0, true
            SERVER_ERROR,    3, server,    0, false
            BUSY,            1, nobody,  999, false
            BUSY,            1, server,  999, false
            BUSY,            1, webhook,  23, false
            BUSY,            1, webhook,  24, true
            MISDIRECTED,     1, server,   23, false
            MISDIRECTED,     2, nobody,   24, true
            MISDIRECTED,     3, server,  999, false
            MISDIRECTED,     3, webhook,   0, true
            """)
    void repeatedFailureCountsDependingOnAgeAndOtherRows(
            HttpStatusKind kind, int rows, String accepting, int hours, boolean expected) {
        AtomicLong acceptedByServer = new AtomicLong();
        WebhookFailureTracker tracker = new WebhookFailureTracker(acceptedByServer::get);
        for (int row = 0; row < rows; row++) {
            assertThat(tracker.usesAttempt(new UUID(0, row), kind, Instant.EPOCH))
                    .isFalse();
        }
        if (!accepting.equals("nobody")) {
            acceptedByServer.incrementAndGet();
        }
        if (accepting.equals("webhook")) {
            tracker.accepted(new UUID(1, 0));
        }

        assertThat(tracker.usesAttempt(new UUID(0, 0), kind, Instant.EPOCH.plus(Duration.ofHours(hours))))
                .isEqualTo(expected);
    }
}
