package io.tailrace.operations.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.history.Reporter;
import io.tailrace.kafka.history.HistoryRecorder;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Follows the warnings of a part that cannot record, as the operator of an upgraded installation would. */
@RealParts
@Tag("long")
class HistoryWarningsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    private record ReadyPart(String name, Health health) implements Part {
        @Override
        public void start() {}

        @Override
        public void close() {}
    }

    @Test
    void namesEachMissingThingOnceAndThenCatchesUp(Stack stack) {
        TailraceConfig config = DeadLetterFixture.config(
                        stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop")
                .with(new TopicsConfig(1, 1, 1, false, 1 << 20, Duration.ofDays(14), true));
        String topic = config.topicNames().history();
        Part part = new ReadyPart(Reporter.EXECUTOR, Health.ready());
        HistoryRecorder recorder = new HistoryRecorder(config, part);
        Logger logger = (Logger) LoggerFactory.getLogger(HistoryRecorder.class.getPackageName());
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        try {
            stack.forbidWrites(topic);
            recorder.activity().completed("commands", "mail.send");
            recorder.start(part::start);
            awaitOneWarning("--create --topic " + topic);
            stack.createTopic("operations-history", 2);
            awaitOneWarning("--operation Write --topic " + topic);
            stack.allowWrites(topic);

            HistoryReader reader = new HistoryReader(config, Clock.systemUTC());
            await().atMost(TIMEOUT)
                    .until(() -> reader.last(Duration.ofHours(1)).total().rows() == 1);
        } finally {
            recorder.stop(part::close);
            logger.detachAppender(log);
        }
    }

    private void awaitOneWarning(String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(log.list)
                        .map(ILoggingEvent::getFormattedMessage)
                        .satisfiesOnlyOnce(line -> assertThat(line).contains(text)));
    }
}
