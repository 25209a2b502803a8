package io.tailrace.executor.run;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.io.IOException;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

class OutcomeLogTest {
    @Test
    void aDeadRowIsAnErrorWithItsContextAndFramesButNoMessage() {
        var error = ErrorDetails.of(new IllegalStateException("secret\n  at secret", new IOException("secret")));

        assertThat(logDeath(error)).singleElement().satisfies(line -> {
            assertThat(line.getLevel()).isEqualTo(Level.ERROR);
            assertThat(line.getMDCPropertyMap()).containsEntry("tenant", "north");
            assertThat(ThrowableProxyUtil.asString(line.getThrowableProxy()))
                    .contains("IllegalStateException", "OutcomeLogTest.java", "IOException")
                    .doesNotContain("secret");
        });
        assertThat(MDC.get("rowId")).isNull();
    }

    @Test
    void aDeadRowOfAWebhookHasItsStatusButNothingOfItsAnswer() {
        assertThat(logDeath(ErrorDetails.of("Failure", "shop.test returned HTTP 500: secret")))
                .singleElement()
                .extracting(ILoggingEvent::getFormattedMessage)
                .asString()
                .endsWith("error=Failure (HTTP 500)");
    }

    private static List<ILoggingEvent> logDeath(ErrorDetails error) {
        var progress =
                new ClaimedRow.Progress("PENDING", 0, 0, OptionalInt.empty(), null, null, null, null, null, null);
        var row = new ClaimedRow(
                "charge", "k", null, "", null, new Origin("north", null, null, null, null, null), progress, 0);
        var stamp = new Stamp(UUID.randomUUID(), 1, 1, new Place(0, 1), 0, null, null, null);
        var log = new OutcomeLog(
                new ChannelHandlers("commands", Handlers.none()),
                new ExecutorMetrics(new SimpleMeterRegistry(), "shop", "commands", 1));
        var lines = new ListAppender<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent line) {
                if (line.getMDCPropertyMap().containsValue(stamp.id().toString())) {
                    super.append(line);
                }
            }
        };
        lines.start();
        Logger logger = (Logger) LoggerFactory.getLogger(OutcomeLog.class);
        logger.addAppender(lines);
        try {
            log.stamped(row, stamp, new RowDecision.MarkDead(1, Reason.RETRIES_EXHAUSTED, error), false);
        } finally {
            logger.detachAppender(lines);
        }
        return lines.list;
    }

    @Test
    void theHistoryGetsAWebhooksStatusButNothingOfItsAnswer() {
        assertThat(cause("Failure", "shop.test returned HTTP 422: secret")).isEqualTo("HTTP 422");
        assertThat(cause("Unavailable", "shop.test (HTTP 503) is unavailable")).isEqualTo("HTTP 503");
        assertThat(cause("Failure", "the request to shop.test was sent but got no valid response (connection closed)"))
                .isEqualTo("NoAnswer");
        assertThat(cause("Failure", "card 4711 returned HTTP 422")).isEqualTo("Failure");
        assertThat(cause("java.io.IOException", "bank returned HTTP 500")).isEqualTo("java.io.IOException");
    }

    private static String cause(String errorClass, String message) {
        return OutcomeLog.causeForHistory(ErrorDetails.of(errorClass, message));
    }
}
