package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.config.RoutesConfig.Default.NONE;
import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.CE_SOURCE;
import static io.tailrace.contract.header.HeaderName.ERROR_CLASS;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.ORIGIN_TOPIC;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.REPLAY_ID;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.STAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.UnusableStateException;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the topology delivers, retries and dead-letters events. */
class EventRoutingTest {

    private static final RoutesConfig.Rule SALES = new RoutesConfig.Rule("sales.*", "shop.events.sales");

    private static final String DESTINATION = "shop.events.sales";
    private static final String DLQ = "shop.events.dlq";

    @Test
    void deliversEventUnchangedWithSequenceHeader() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendEvent("a", "sales.order-placed", "k");

            List<RouterTestDriver.OutputRecord> out = driver.read(DESTINATION);
            assertThat(out).hasSize(1);
            assertThat(out.get(0).key()).isEqualTo("k");
            assertThat(out.get(0).value()).isEqualTo("payload of a");
            assertThat(out.get(0).text(SEQ)).isEqualTo("1:0");
            assertThat(out.get(0).headers().entries())
                    .extracting(Headers.Entry::key)
                    .filteredOn(key -> key.startsWith("tailrace-"))
                    .containsExactly("tailrace-seq");
        }
    }

    @Test
    void unroutableEventIsRetriedOnceAndBlocksOnlyItsKey() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            driver.sendEvent("poison", "stock.counted", "k");
            driver.sendEvent("second", "sales.order-placed", "k");
            driver.sendEvent("third", "sales.order-placed", "k");
            driver.sendEvent("other", "sales.order-placed", "j");

            assertThat(driver.readIds(DESTINATION)).containsExactly("other");
            List<RouterTestDriver.OutputRecord> notices = driver.read("shop.events.retry");
            assertThat(notices).hasSize(1);
            assertThat(notices.get(0).text(KIND)).isEqualTo("waiting");
            assertThat(notices.get(0).value()).isNull();

            driver.advance(Duration.ofMillis(7_999));
            assertThat(driver.readIds(DLQ)).isEmpty();
            driver.advance(Duration.ofMillis(4_001));

            List<RouterTestDriver.OutputRecord> dead = driver.read(DLQ);
            assertThat(dead).hasSize(1);
            RouterTestDriver.OutputRecord deadLetter = dead.get(0);
            assertThat(deadLetter.key()).isEqualTo("poison");
            assertThat(deadLetter.value()).isEqualTo("payload of poison");
            assertThat(deadLetter.text(REASON)).isEqualTo("no-route");
            assertThat(deadLetter.text(ATTEMPT)).isEqualTo("2");
            assertThat(deadLetter.text(SEQ)).isEqualTo("1:0");
            assertThat(deadLetter.text(ORIGIN_TOPIC)).isEqualTo("shop.raw.events");
            assertThat(deadLetter.text(PAYLOAD)).isEqualTo("inline");

            driver.sendEvent("fourth", "sales.order-placed", "k");
            assertThat(driver.readIds(DESTINATION))
                    .as("the dead letter stops its key")
                    .isEmpty();
        }
    }

    @Test
    void sameKeyInDifferentSourcesIsIndependent() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            driver.sendEvent("poison", "stock.counted", "k");
            driver.sendEvent("behind", "sales.order-placed", "k");
            driver.sendEventFrom("shop/books", "theirs", "sales.order-placed", "k");
            assertThat(driver.readIds(DESTINATION))
                    .as("while the key is blocked in the first source")
                    .containsExactly("theirs");

            driver.sendEventFrom("shop/books", "their-poison", "stock.counted", "k");
            driver.sendEventFrom("shop/books", "their-behind", "sales.order-placed", "k");
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.read(DLQ))
                    .extracting(RouterTestDriver.OutputRecord::id, deadLetter -> deadLetter.text(CE_SOURCE))
                    .containsExactlyInAnyOrder(tuple("poison", "shop/shop"), tuple("their-poison", "shop/books"));
            assertThat(driver.readIds(DESTINATION)).as("each key is stopped").isEmpty();
        }
    }

    @Test
    void eachFailingRowOfKeyGetsItsOwnAttempts() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(NONE, SALES)) {
            driver.sendEvent("poison-1", "stock.counted", "k");
            driver.sendEvent("poison-2", "stock.counted", "k");
            driver.sendEvent("good", "sales.order-placed", "k");

            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.readIds(DLQ)).containsExactly("poison-1");
            assertThat(driver.readIds(DESTINATION)).isEmpty();
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.readIds(DLQ)).containsExactly("poison-2");
            assertThat(driver.readIds(DESTINATION)).containsExactly("good");
        }
    }

    @Test
    void rowsWaitForUnavailableDestinationWithoutUsingAttempts() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinations.put(DESTINATION, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            driver.sendEvent("a", "sales.order-placed", "k");
            driver.sendEvent("b", "sales.order-placed", "k");
            driver.sendEvent("alone-1", "sales.order-placed", null);
            driver.sendEvent("alone-2", "sales.order-placed", null);
            driver.sendEvent("other", "stock.counted", "k2");
            for (int hour = 0; hour < 24; hour++) {
                driver.advance(Duration.ofHours(1));
            }
            assertThat(driver.readIds(DLQ)).isEmpty();
            assertThat(driver.readIds("shop.events.stock")).containsExactly("other");

            driver.destinations.remove(DESTINATION);
            driver.advance(Duration.ofMinutes(5));
            assertThat(driver.readIds(DESTINATION))
                    .containsExactlyInAnyOrder("a", "b", "alone-1", "alone-2")
                    .containsSubsequence("a", "b")
                    .containsSubsequence("alone-1", "alone-2");
        }
    }

    @Test
    void permanentFailuresBecomeDeadLettersImmediately() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendEvent("name", "no name!", "n");
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("version", "sales.order.v2", "k", RecordKind.EVENT)
                            .with(HeaderName.CE_EVENTVERSION, "3"),
                    "k",
                    "x");
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("flagged", "sales.order", "k", RecordKind.EVENT)
                            .with(HeaderName.REASON, "too-large")
                            .with(PAYLOAD, "omitted"),
                    "k",
                    null);
            driver.pipe(driver.topics.rawEvents(), Headers.empty(), null, "what is this");
            driver.destinations.put("shop.events.big", DestinationStatus.writable(100, 1));
            driver.sendEvent("large", "big.event", "l");

            List<RouterTestDriver.OutputRecord> dead = driver.read(DLQ);
            assertThat(dead)
                    .extracting(deadLetter -> deadLetter.text(REASON))
                    .containsExactly("name-invalid", "version-mismatch", "too-large", "malformed", "too-large");
            assertThat(dead).extracting(RouterTestDriver.OutputRecord::value).doesNotContainNull();
            assertThat(dead.get(2).text(PAYLOAD)).isEqualTo("omitted");
            assertThat(dead.get(3).key()).isEqualTo("shop.raw.events-0@3");
        }
    }

    @Test
    void exceptionOnRetryDeadLettersRowAndUnblocksKey() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(CONTEXT)) {
            driver.destinations.put(DESTINATION, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            driver.sendEvent("a", "sales.order-placed", "k");
            driver.sendEvent("b", "sales.order-placed", "k");
            driver.destinationError = new IllegalStateException("a bug");
            driver.advance(Duration.ofSeconds(12));
            driver.destinationError = null;
            driver.destinations.clear();

            List<RouterTestDriver.OutputRecord> dead = driver.read(DLQ);
            assertThat(dead).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a", "b");
            assertThat(dead.get(0).text(REASON)).isEqualTo("timer-error");
            assertThat(dead.get(0).text(ERROR_CLASS)).isEqualTo("java.lang.IllegalStateException");
            driver.sendEvent("c", "sales.order-placed", "k");
            assertThat(driver.readIds(DESTINATION)).containsExactly("c");
        }
    }

    @Test
    void replayIsOrderedByPlaceInBlockedLane() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(NONE, SALES)) {
            driver.sendEvent("first", "sales.order-placed", "j");
            driver.sendEvent("poison", "stock.counted", "k");
            driver.sendEvent("later", "sales.order-placed", "k");
            // Place 1:0 precedes all waiting rows of key k, so the replay is delivered at once.
            Headers replay = RouterTestDriver.rawHeaders("replayed", "sales.order-placed", "k", RecordKind.REPLAY)
                    .with(SEQ, "1:0")
                    .with(REPLAY_ID, "r-1")
                    .with(REASON, "no-route");
            driver.read(DESTINATION);
            driver.pipe(driver.topics.retry("events"), replay, "k", "payload");
            assertThat(driver.readIds(DESTINATION)).containsExactly("replayed");

            // A replay with a place after the head does not overtake the head.
            Headers between = RouterTestDriver.rawHeaders("between", "sales.order-placed", "k", RecordKind.REPLAY)
                    .with(SEQ, "1:2")
                    .with(REPLAY_ID, "r-2");
            driver.sendEvent("last", "sales.order-placed", "k");
            driver.pipe(driver.topics.retry("events"), between, "k", "payload");
            assertThat(driver.readIds(DESTINATION)).isEmpty();
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.readIds(DESTINATION)).containsExactly("later", "last");
        }
    }

    @Test
    void ignoresOwnWaitingNotice() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.pipe(
                    driver.topics.retry("events"),
                    RouterTestDriver.rawHeaders("a", "sales.order-placed", "k", RecordKind.WAITING)
                            .with(SEQ, "1:0"),
                    "k",
                    null);
            assertThat(driver.readIds(DESTINATION)).isEmpty();
            assertThat(driver.readIds(DLQ)).isEmpty();
        }
    }

    @Test
    void rowsWithAndWithoutKeyOutlastDestinationOutage() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinations.put(DESTINATION, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            List<String> keyed = List.of("a", "b", "c", "d", "e", "f");
            List<String> unkeyed = List.of("1", "2", "3", "4", "5", "6");
            keyed.forEach(id -> driver.sendEvent(id, "sales.order-placed", "k"));
            unkeyed.forEach(id -> driver.sendEvent(id, "sales.order-placed", null));
            driver.advance(Duration.ofHours(1));
            driver.sendEvent("g", "sales.order-placed", "k");
            driver.sendEvent("7", "sales.order-placed", null);
            assertThat(driver.readIds(DLQ)).isEmpty();

            driver.destinations.clear();
            driver.advance(Duration.ofMinutes(5));
            assertThat(driver.readIds(DLQ)).isEmpty();
            List<String> out = driver.readIds(DESTINATION);
            assertThat(out).hasSize(14).containsSubsequence(keyed).containsSubsequence(unkeyed);
        }
    }

    /** Right after a start, rows can arrive before the first check of their destination. */
    @Test
    void rowsWaitForUncheckedDestination() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(NONE, SALES)) {
            driver.destinations.put(DESTINATION, DestinationStatus.UNKNOWN);
            for (int i = 1; i <= 5; i++) {
                driver.sendEvent("e" + i, "sales.order-placed", "k");
            }
            driver.destinations.put(DESTINATION, DestinationStatus.down(DestinationStatus.State.MISSING, "not there"));
            driver.advance(Duration.ofMillis(10));
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.readIds("shop.events.retry"))
                    .as("one waiting notice")
                    .containsExactly("e1");
            driver.destinations.put(DESTINATION, DestinationStatus.writable(1 << 20, 1));
            driver.advance(Duration.ofMinutes(5));
            assertThat(driver.readIds(DESTINATION)).containsExactly("e1", "e2", "e3", "e4", "e5");
            assertThat(driver.readIds(DLQ)).isEmpty();
        }
    }

    @Test
    void unexpectedExceptionDeadLettersOnlyCurrentRow() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            Headers replay = RouterTestDriver.rawHeaders("replayed", "sales.order-placed", "k", RecordKind.REPLAY)
                    .with(SEQ, "1:0")
                    .with(REPLAY_ID, "r-1");
            driver.destinationError = new IllegalStateException("a bug");
            driver.sendEvent("a", "sales.order-placed", "k");
            driver.pipe(driver.topics.retry("events"), replay, "k", "payload");
            driver.destinationError = null;
            driver.sendEvent("b", "sales.order-placed", "j");

            List<RouterTestDriver.OutputRecord> dead = driver.read(DLQ);
            assertThat(dead).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a", "replayed");
            assertThat(dead).extracting(deadLetter -> deadLetter.text(REASON)).containsOnly("timer-error");
            assertThat(dead.get(0).value()).isEqualTo("payload of a");
            assertThat(dead.get(0).text(SEQ)).isEqualTo("1:0");
            assertThat(driver.readIds(DESTINATION)).containsExactly("b");
        }
    }

    @Test
    void storeFailureStopsTaskWithoutDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinationError = new UnusableStateException("torn");
            assertThatThrownBy(() -> driver.sendEvent("a", "sales.order-placed", "k"))
                    .hasRootCauseInstanceOf(UnusableStateException.class);
            assertThat(driver.readIds(DLQ)).isEmpty();
        }
    }

    @Test
    void rowRejectedByEngineIsDeadLetteredAgainOnReplay() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("a", "sales.order-placed", "k", RecordKind.EVENT)
                            .with(REASON, "malformed")
                            .with(ERROR_CLASS, "Headers")
                            .with(STAGE, "capture"),
                    "k",
                    "payload");
            RouterTestDriver.OutputRecord deadLetter = driver.read(DLQ).get(0);

            Headers replay =
                    deadLetter.headers().with(KIND, RecordKind.REPLAY.text()).with(REPLAY_ID, "r-1");
            driver.pipe(driver.topics.retry("events"), replay, "k", "payload");
            List<RouterTestDriver.OutputRecord> again = driver.read(DLQ);
            assertThat(again).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            for (HeaderName kept : List.of(REASON, STAGE, ERROR_CLASS, SEQ)) {
                assertThat(again.get(0).text(kept)).as("%s", kept).isEqualTo(deadLetter.text(kept));
            }
            assertThat(driver.readIds(DESTINATION)).isEmpty();
        }
    }

    @Test
    void veryLongKeysGetSeparateLanes() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(NONE, SALES)) {
            String key = "k".repeat(100_000);
            driver.sendEvent("poison", "stock.counted", key);
            driver.sendEvent("b", "sales.order-placed", key);
            driver.sendEvent("other", "sales.order-placed", key + "x");
            assertThat(driver.readIds(DESTINATION)).containsExactly("other");
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.read(DESTINATION))
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly(key);
        }
    }
}
