package io.tailrace.operations.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that scans of the raw topic assign a partition before they look up its offsets. Otherwise the client warns. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class OffsetLookupWarningsTest {

    private final Logger log = (Logger) LoggerFactory.getLogger(KafkaConsumer.class.getPackageName());
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    private TailraceConfig config;

    @BeforeEach
    void open(Stack stack) {
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "nowhere");
        new DeadLetterFixture(config).addEvents(6, 6);
        logged.start();
        log.addAppender(logged);
        log.setLevel(Level.WARN);
    }

    @AfterEach
    void restoreLogger() {
        log.setLevel(null);
        log.detachAppender(logged);
    }

    @Test
    void replayPreviewCausesNoWarning() {
        try (ReplayJobs jobs = new ReplayJobs(config, new DeadLetterAdmin(config), Clock.systemUTC())) {
            assertThat(jobs.preview(Topics.EVENTS, DeadLetterFilter.ALL).inPlace())
                    .isEqualTo(6);
        }
        assertNoWarning();
    }

    @Test
    void rawEventScanCausesNoWarning() throws SQLException {
        SubscriptionConfig billing = new SubscriptionConfig("billing", List.of("sales.*"));
        try (RawEventScan scan = new RawEventScan(config, billing)) {
            assertThat(scan.startOffsets()).containsOnly(0L);
        }
        try (RawEventScan scan = new RawEventScan(config, billing)) {
            scan.read(new TimeWindow(Instant.EPOCH, Instant.now()), _ -> {});
        }
        assertNoWarning();
    }

    /** Other warnings are allowed, because a broker may not know a new topic yet. */
    private void assertNoWarning() {
        assertThat(logged.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .noneMatch(message -> message.contains("no longer assigned"));
    }
}
