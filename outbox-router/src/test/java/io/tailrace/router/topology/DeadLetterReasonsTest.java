package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.config.RoutesConfig.Default.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that each failure reason produces one dead letter with the original payload, and one ERROR log line. */
class DeadLetterReasonsTest {

    private static final String DLQ = "shop.events.dlq";

    private static final String HUGE_KEY = "k".repeat(2_000);

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace");

    /** The expected destination header; null if the row has no route. */
    private @Nullable String destination;

    @BeforeEach
    void attachAppender() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void detachAppender() {
        logger.detachAppender(log);
    }

    @Test
    void deadLettersMalformedRecord() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.pipe(driver.topics.rawEvents(), Headers.empty(), HUGE_KEY, "payload of row");
            assertOneDeadLetter(driver, "malformed", 1);
        }
    }

    @Test
    void deadLettersEventWithoutRoute() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE)) {
            driver.sendEvent("row", "sales.order-placed", HUGE_KEY);
            driver.advance(Duration.ofSeconds(12));
            assertOneDeadLetter(driver, "no-route", 2);
        }
    }

    @Test
    void deadLettersEventTooLargeForDestination() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinations.put("shop.events.sales", DestinationStatus.writable(100, 1));
            driver.sendEvent("row", "sales.order-placed", HUGE_KEY);
            destination = "shop.events.sales";
            assertOneDeadLetter(driver, "too-large", 1);
        }
    }

    @Test
    void deadLettersRowThatThrowsOnRetry() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinations.put(
                    "shop.events.sales", DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            driver.sendEvent("row", "sales.order-placed", HUGE_KEY);
            driver.destinationError = new IllegalStateException("a bug");
            driver.advance(Duration.ofSeconds(12));
            destination = "shop.events.sales";
            assertOneDeadLetter(driver, "timer-error", 0);
        }
    }

    @Test
    void deadLettersRowThatThrowsOnArrival() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinationError = new IllegalStateException("a bug");
            driver.sendEvent("row", "sales.order-placed", HUGE_KEY);
            destination = "shop.events.sales";
            assertOneDeadLetter(driver, "timer-error", 1);
        }
    }

    @Test
    void lineBreaksInRowCannotForgeLogLines() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("row", "no\nERROR name", "k\nERROR", RecordKind.EVENT),
                    HUGE_KEY,
                    "payload of row");
            assertOneDeadLetter(driver, "name-invalid", 1);
        }
    }

    private void assertOneDeadLetter(RouterTestDriver driver, String reason, int attempts) {
        List<RouterTestDriver.OutputRecord> dead = driver.read(DLQ);
        assertThat(dead).hasSize(1);
        assertThat(dead.get(0).text(HeaderName.REASON)).isEqualTo(reason);
        assertThat(dead.get(0).text(HeaderName.ATTEMPT)).isEqualTo(Integer.toString(attempts));
        assertThat(dead.get(0).value()).isEqualTo("payload of row");
        assertThat(dead.get(0).text(HeaderName.ORIGIN_TOPIC)).isEqualTo("shop.raw.events");
        assertThat(dead.get(0).headers().text(HeaderName.DESTINATION).orElse(null))
                .isEqualTo(destination);
        List<String> errors = log.list.stream()
                .filter(line -> line.getLevel().isGreaterOrEqual(Level.ERROR))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
        assertThat(errors).hasSize(1);
        assertThat(errors.get(0))
                .contains("rowId=" + dead.get(0).key())
                .contains("key=k")
                .contains("reason=" + reason)
                .contains("attempts=" + attempts)
                .doesNotContain("payload of row")
                .doesNotContain("\n")
                .hasSizeLessThan(600);
        double counted = driver.registry
                .get("tailrace.router.dead.letters")
                .tags("x", "events", "reason", reason)
                .counter()
                .count();
        assertThat(counted).isEqualTo(1);
    }
}
