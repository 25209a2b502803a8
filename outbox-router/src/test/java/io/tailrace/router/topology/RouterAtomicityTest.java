package io.tailrace.router.topology;

import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CE_TIME;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.REPLAY_ID;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that each router step commits completely or not at all, wherever an exception occurs. */
class RouterAtomicityTest {

    private static final Logger STREAMS_LOGGER = (Logger) LoggerFactory.getLogger("org.apache.kafka.streams");

    private static final String DESTINATION = "shop.events.sales";
    private static final String DLQ = "shop.events.dlq";

    private static final RoutesConfig ROUTES = new RoutesConfig(
            RoutesConfig.Default.CONTEXT, List.of(new Rule("sales.*", DESTINATION).with(OnDeadLetter.HALT_KEY)));

    private static final List<String> OUTPUT_TOPICS = List.of(
            DESTINATION,
            DLQ,
            "shop.audit-feed",
            "shop.events.retry",
            "shop.commands",
            "shop.commands.dlq",
            "shop.commands.redelivery");

    /**
     * A scenario with every kind of store write: queueing, draining, dead letters, stopped keys, replays and command
     * retries.
     */
    private static final List<Consumer<RouterTestDriver>> STEPS = List.of(
            driver -> driver.destinations.put(DESTINATION, down()),
            driver -> driver.sendEvent("a", "sales.placed", "k"),
            driver -> driver.sendEvent("b", "sales.placed", "k"),
            driver -> driver.sendEvent("alone", "sales.placed", null),
            driver -> driver.destinations.clear(),
            driver -> driver.advance(Duration.ofSeconds(13)),
            driver -> driver.destinations.put(DESTINATION, DestinationStatus.writable(100, 1)),
            driver -> driver.sendEvent("poison", "sales.placed", "k"),
            driver -> driver.sendEvent("behind it", "sales.placed", "k"),
            driver -> driver.destinations.clear(),
            driver -> driver.pipe(
                    driver.topics.retry("events"),
                    RouterTestDriver.rawHeaders("poison", "sales.placed", "k", RecordKind.REPLAY)
                            .with(SEQ, "1:3")
                            .with(REPLAY_ID, "r"),
                    "k",
                    "mended"),
            driver -> driver.sendCommand("later", "ship-order", "k", RouterTestDriver.START.plusSeconds(60)),
            driver -> driver.advanceAndMark(Duration.ofSeconds(60)),
            driver -> driver.reply(RecordKind.FAILED, "c", "k", 1, "1:10", Map.of(WAIT, "1000")),
            driver -> driver.reply(RecordKind.BEHIND, "d", "k", 1, "1:11", Map.of(BEHIND, "c")),
            driver -> driver.advance(Duration.ofSeconds(1)),
            driver -> driver.reply(RecordKind.DONE, "c", "k", 1, "1:10", Map.of()),
            driver -> driver.reply(RecordKind.DEAD, "d", "k", 2, "1:11", Map.of(REASON, "rejected")),
            driver -> driver.sendControl("requeue", "d", "k", 3, "1:11", null));

    /** Kafka Streams would log a stack trace for each injected failure. */
    @BeforeEach
    void disableStreamsLog() {
        STREAMS_LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void restoreStreamsLog() {
        STREAMS_LOGGER.setLevel(null);
    }

    @Test
    void failureAtAnyStoreWriteAbortsStepWithoutOutput() {
        int writes = 0;
        boolean hasThrown = true;
        while (hasThrown) {
            writes++;
            hasThrown = runWithFailureAt(writes);
        }
        assertThat(writes).as("writes of all steps").isGreaterThan(30);
    }

    /** Runs the scenario with a failure at the n-th write. Returns false if the scenario has fewer writes. */
    private static boolean runWithFailureAt(int nthWrite) {
        FaultyStores stores = new FaultyStores();
        RouterTestDriver driver = new RouterTestDriver(ROUTES, RedactConfig.NONE, stores);
        stores.throwAtWrite(nthWrite);
        for (Consumer<RouterTestDriver> step : STEPS) {
            OUTPUT_TOPICS.forEach(driver::read);
            try {
                step.accept(driver);
                assertThat(stores.hasThrown())
                        .as("failure of write %d was swallowed", nthWrite)
                        .isFalse();
            } catch (RuntimeException e) {
                assertThat(stores.hasThrown()).as("%s", e).isTrue();
                OUTPUT_TOPICS.forEach(topic -> assertThat(driver.read(topic))
                        .as("%s after write %d", topic, nthWrite)
                        .isEmpty());
                driver.abandon();
                return true;
            }
        }
        driver.close();
        return false;
    }

    /** Computing a latency from {@code Instant.MAX} overflows, although the row is otherwise valid. */
    @Test
    void eventWithExtremeTimestampIsDeliveredWithoutDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(RoutesConfig.Default.CONTEXT)) {
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("a", "sales.placed", "k", RecordKind.EVENT)
                            .with(CE_TIME, Instant.MAX.toString()),
                    "k",
                    "payload");
            assertThat(driver.readIds(DESTINATION)).containsExactly("a");
            assertThat(driver.readIds("shop.audit-feed")).containsExactly("a");
            assertThat(driver.readIds(DLQ)).isEmpty();
        }
    }

    private static DestinationStatus down() {
        return DestinationStatus.down(DestinationStatus.State.MISSING, "deleted");
    }
}
