package io.tailrace.router.topology;

import static io.tailrace.contract.header.HeaderName.CONTROL;
import static io.tailrace.contract.header.HeaderName.LATE;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.REPLAY_ID;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.TURN;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a dead-lettered event stops its key, and how replay, skip and discard resume the key. */
class StoppedEventKeyTest {

    private static final RoutesConfig.Rule LEDGER = new RoutesConfig.Rule("ledger.*", "shop.events.ledger");
    private static final RoutesConfig.Rule SALES = new RoutesConfig.Rule("sales.*", "shop.events.sales");
    private static final String DESTINATION = "shop.events.ledger";
    private static final String DLQ = "shop.events.dlq";

    @Test
    void keyStaysStoppedUntilDeadLetterIsReplayed() {
        try (RouterTestDriver driver = driverWithStoppedKey()) {
            driver.advance(Duration.ofDays(1));
            assertThat(driver.readIds(DESTINATION)).as("the key stays stopped").isEmpty();

            driver.pipe(driver.topics.retry("events"), replay("poison", "ledger.posted", "1:0"), "k", "mended");
            List<RouterTestDriver.OutputRecord> out = driver.read(DESTINATION);
            assertThat(out).extracting(RouterTestDriver.OutputRecord::id).containsExactly("poison", "second", "third");
            assertThat(out.get(0).headers().text(LATE))
                    .as("no newer row was delivered first")
                    .isEmpty();
        }
    }

    @Test
    void skipResumesKeyAndLaterReplayIsMarkedLate() {
        try (RouterTestDriver driver = driverWithStoppedKey()) {
            driver.pipe(driver.topics.retry("events"), control("skip", "poison", "1:0"), "k", null);
            assertThat(driver.readIds(DESTINATION)).containsExactly("second", "third");
            assertThat(driver.read(DLQ)).as("the dead letter is kept").isEmpty();

            driver.pipe(driver.topics.retry("events"), replay("poison", "ledger.posted", "1:0"), "k", "mended");
            List<RouterTestDriver.OutputRecord> out = driver.read(DESTINATION);
            assertThat(out).extracting(RouterTestDriver.OutputRecord::id).containsExactly("poison");
            assertThat(out.get(0).text(LATE)).isEqualTo("true");
        }
    }

    @Test
    void discardRemovesDeadLetterAndResumesKey() {
        try (RouterTestDriver driver = driverWithStoppedKey()) {
            driver.pipe(driver.topics.retry("events"), control("discard", "poison", "1:0"), "k", null);
            List<RouterTestDriver.OutputRecord> tombstone = driver.read(DLQ);
            assertThat(tombstone).hasSize(1);
            assertThat(tombstone.get(0).key()).isEqualTo("poison");
            assertThat(tombstone.get(0).value()).isNull();
            assertThat(tombstone.get(0).headers().entries())
                    .extracting(Headers.Entry::key)
                    .containsExactly("ce_source", "tailrace-seq", "ce_partitionkey");
            assertThat(driver.readIds(DESTINATION)).containsExactly("second", "third");
        }
    }

    @Test
    void ignoresActionOnRowThatDoesNotStopKey() {
        try (RouterTestDriver driver = driverWithStoppedKey()) {
            driver.pipe(driver.topics.retry("events"), control("skip", "second", "1:1"), "k", null);
            assertThat(driver.readIds(DESTINATION)).as("not the head").isEmpty();

            driver.pipe(driver.topics.retry("events"), control("skip", "poison", "1:0"), "k", null);
            assertThat(driver.readIds(DESTINATION)).containsExactly("second", "third");
            driver.pipe(driver.topics.retry("events"), control("discard", "poison", "1:0"), "k", null);
            assertThat(driver.read(DLQ))
                    .as("the skipped row keeps its dead letter")
                    .isEmpty();
        }
    }

    /**
     * A lane can hold several stopped rows. A row left there without its dead letter could no longer be selected by an
     * operator.
     */
    @Test
    void discardsStoppedRowThatIsNotHead() {
        try (RouterTestDriver driver = new RouterTestDriver(RoutesConfig.Default.NONE, LEDGER)) {
            sendOversizedEvent(driver);
            Headers tooLarge = RouterTestDriver.rawHeaders("large", "ledger.posted", "k", RecordKind.EVENT)
                    .with(REASON, "too-large");
            driver.pipe(driver.topics.rawEvents(), tooLarge.with(PAYLOAD, "omitted"), "k", null);
            driver.sendEvent("third", "ledger.posted", "k");
            assertThat(driver.readIds(DLQ)).containsExactly("poison", "large");

            driver.pipe(driver.topics.retry("events"), control("discard", "large", "1:1"), "k", null);
            assertThat(driver.read(DLQ))
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly("large");
            assertThat(driver.readIds(DESTINATION))
                    .as("the head still stops the key")
                    .isEmpty();

            driver.pipe(driver.topics.retry("events"), replay("poison", "ledger.posted", "1:0"), "k", "mended");
            assertThat(driver.readIds(DESTINATION)).containsExactly("poison", "third");
            driver.sendEvent("fourth", "ledger.posted", "k");
            assertThat(driver.readIds(DESTINATION)).as("the key is unblocked").containsExactly("fourth");
        }
    }

    /** The action is keyed by its origin, so it does not replace the row's own dead letter. */
    @Test
    void unknownActionBecomesDeadLetterAndKeyStaysStopped() {
        try (RouterTestDriver driver = driverWithStoppedKey()) {
            driver.pipe(driver.topics.retry("events"), control("forget", "poison", "1:0"), "k", null);
            assertThat(driver.readIds(DESTINATION)).isEmpty();
            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(DLQ);
            assertThat(deadLetters)
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly("shop.events.retry-0@0");
            assertThat(deadLetters.get(0).text(HeaderName.STAGE)).isEqualTo("control");
            assertThat(deadLetters.get(0).text(HeaderName.ERROR_MESSAGE)).contains("'forget'");
        }
    }

    @Test
    void deadLetterWithoutKeyBlocksNoRows() {
        try (RouterTestDriver driver = new RouterTestDriver(RoutesConfig.Default.NONE, LEDGER)) {
            driver.destinations.put(DESTINATION, DestinationStatus.writable(100, 1));
            driver.sendEvent("poison", "ledger.posted", null);
            assertThat(driver.readIds(DLQ)).containsExactly("poison");
            driver.destinations.clear();
            driver.sendEvent("next", "ledger.posted", null);
            assertThat(driver.readIds(DESTINATION)).containsExactly("next");
            Headers discard = RouterTestDriver.rawHeaders("poison", "ledger.posted", null, RecordKind.CONTROL)
                    .with(SEQ, "1:0")
                    .with(CONTROL, "discard")
                    .with(TURN, "0");
            driver.pipe(driver.topics.retry("events"), discard, "poison", null);
            assertThat(driver.read(DLQ)).as("the row is not in a lane").isEmpty();
        }
    }

    @Test
    void replayIsMarkedLateOnlyAfterNewerRowsOfItsKey() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(RoutesConfig.Default.NONE, SALES)) {
            for (String key : List.of("quiet", "busy")) {
                driver.destinations.put("shop.events.sales", DestinationStatus.writable(100, 1));
                driver.sendEvent("dead-" + key, "sales.placed", key);
                driver.destinations.clear();
            }
            driver.sendEvent("newer", "sales.placed", "busy");
            driver.read("shop.events.sales");

            driver.pipe(
                    driver.topics.retry("events"), replay("dead-quiet", "sales.placed", "1:0", "quiet"), "quiet", "p");
            driver.pipe(driver.topics.retry("events"), replay("dead-busy", "sales.placed", "1:1", "busy"), "busy", "p");
            List<RouterTestDriver.OutputRecord> out = driver.read("shop.events.sales");
            assertThat(out).extracting(RouterTestDriver.OutputRecord::id).containsExactly("dead-quiet", "dead-busy");
            assertThat(out.get(0).headers().text(LATE)).isEmpty();
            assertThat(out.get(1).text(LATE)).isEqualTo("true");
        }
    }

    /** Returns a driver in which key k is stopped at a dead letter, with two rows waiting. */
    private static RouterTestDriver driverWithStoppedKey() {
        RouterTestDriver driver = new RouterTestDriver(RoutesConfig.Default.NONE, LEDGER);
        sendOversizedEvent(driver);
        driver.sendEvent("second", "ledger.posted", "k");
        driver.sendEvent("third", "ledger.posted", "k");
        assertThat(driver.readIds(DLQ)).containsExactly("poison");
        assertThat(driver.readIds(DESTINATION)).isEmpty();
        return driver;
    }

    private static void sendOversizedEvent(RouterTestDriver driver) {
        driver.destinations.put(DESTINATION, DestinationStatus.writable(100, 1));
        driver.sendEvent("poison", "ledger.posted", "k");
        driver.destinations.clear();
    }

    private static Headers replay(String id, String name, String seq) {
        return replay(id, name, seq, "k");
    }

    private static Headers replay(String id, String name, String seq, String key) {
        return RouterTestDriver.rawHeaders(id, name, key, RecordKind.REPLAY)
                .with(SEQ, seq)
                .with(REPLAY_ID, "r-1");
    }

    private static Headers control(String action, String id, String seq) {
        return RouterTestDriver.rawHeaders(id, "ledger.posted", "k", RecordKind.CONTROL)
                .with(SEQ, seq)
                .with(CONTROL, action)
                .with(TURN, "0");
    }
}
