package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the topology retries, resumes and dead-letters the events of a subscription. */
class SubscriptionRetryTest {

    private static final String REDELIVERY = "shop.billing.redelivery";
    private static final String DLQ = "shop.billing.dlq";

    @Test
    void retriesFailedEventThenDispatchesBlockedOnesInOrder() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", Map.of(WAIT, "10000", ATTEMPT, "1", PLACE, "1:10"));
            reply(driver, RecordKind.BEHIND, "c", 1, "1:12", Map.of(BEHIND, "a", PLACE, "1:12"));
            reply(driver, RecordKind.BEHIND, "b", 1, "1:11", Map.of(BEHIND, "a", PLACE, "1:11"));
            driver.advance(Duration.ofMillis(9_999));
            assertThat(driver.readIds(REDELIVERY)).isEmpty();
            driver.advance(Duration.ofMillis(1));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
            reply(driver, RecordKind.DONE, "a", 1, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b", "c");
            assertThat(driver.read("shop.commands.redelivery")).isEmpty();
        }
    }

    /** No reply wakes these rows, so their timer must outlast the outage. */
    @Test
    void dueEventsWaitForUnusableTopicsAndThenContinueInOrder() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", Map.of(WAIT, "10000", ATTEMPT, "1", PLACE, "1:10"));
            reply(driver, RecordKind.BEHIND, "b", 1, "1:11", Map.of(BEHIND, "a", PLACE, "1:11"));

            driver.canDispatch = false;
            for (int hour = 0; hour < 3; hour++) {
                driver.advance(Duration.ofHours(1));
            }
            assertThat(driver.readIds(REDELIVERY)).isEmpty();

            driver.canDispatch = true;
            driver.advance(Duration.ofMinutes(1));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
            reply(driver, RecordKind.DONE, "a", 1, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    /** Each subscription has its own lanes, separate from those for routing. */
    @Test
    void waitingSubscriptionEventDoesNotBlockRouting() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", Map.of(WAIT, "600000", PLACE, "1:10"));
            driver.sendEvent("b", "sales.order", "k");
            assertThat(driver.readIds("shop.events.sales")).containsExactly("b");
        }
    }

    @Test
    void deadEventIsReplayedWithOriginalPlaceAndRevision() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.DEAD, "a", 3, "1:10", Map.of(REASON, "rejected", PLACE, "1:10"));
            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(DLQ);
            assertThat(deadLetters)
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly("a");
            assertThat(deadLetters.get(0).text(REASON)).isEqualTo("rejected");
            assertThat(deadLetters.get(0).text(TURN)).isEqualTo("3");

            reply(driver, RecordKind.FAILED, "b", 1, "1:11", Map.of(WAIT, "600000", PLACE, "1:11"));
            reply(driver, RecordKind.REPLAY, "a", 3, "1:10", Map.of(ATTEMPT, "0"));
            List<RouterTestDriver.OutputRecord> dispatched = driver.read(REDELIVERY);
            assertThat(dispatched).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(dispatched.get(0).text(KIND)).isEqualTo("replay");
            assertThat(dispatched.get(0).text(TURN)).isEqualTo("3");
            assertThat(dispatched.get(0).text(PLACE)).isEqualTo("1:10");

            reply(driver, RecordKind.DONE, "a", 3, "1:10", Map.of());
            reply(driver, RecordKind.DEAD, "a", 3, "1:10", Map.of(REASON, "rejected", PLACE, "1:10"));
            assertThat(driver.read(DLQ)).as("a duplicate DEAD reply is ignored").isEmpty();
        }
    }

    /** A check has no payload, and the letter may hold the last copy. */
    @Test
    void answersToCheckOfStoppedEventKeepItsDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.DEAD, "a", 3, "1:10", Map.of(REASON, "rejected", HeaderName.HALTS, "true"));
            answerCheck(driver, 3, "rejected");
            assertThat(driver.read(DLQ))
                    .extracting(RouterTestDriver.OutputRecord::value)
                    .containsExactly("payload of a");

            answerCheck(driver, 4, "row-gone");
            assertThat(driver.read(DLQ))
                    .as("a failover has made the row pending")
                    .isEmpty();

            answerCheck(driver, 1_000, "row-gone");
            assertThat(driver.readIds(DLQ))
                    .as("reconcile replaces a lost letter")
                    .containsExactly("a");
        }
    }

    private static void answerCheck(RouterTestDriver driver, int revision, String reason) {
        Headers headers = RouterTestDriver.rawHeaders("a", "sales.order", "k", RecordKind.DEAD).toBuilder()
                .put(SEQ, "1:10")
                .put(TURN, revision)
                .put(REASON, reason)
                .put(HeaderName.HALTS, "true")
                .put(PayloadForm.OMITTED)
                .build();
        driver.pipe(driver.topics.retry(RouterTestDriver.SUBSCRIPTION), headers, "k", null);
    }

    /** Without a place header, the sequence number is the place. The event must not be scheduled as a command. */
    @Test
    void earlyEventKeepsWaitingInItsLane() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", Map.of(WAIT, "1000", PLACE, "1:10"));
            driver.advance(Duration.ofSeconds(1));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
            reply(driver, RecordKind.EARLY, "a", 1, "1:10", Map.of(WAIT, "5000"));
            driver.advance(Duration.ofSeconds(5));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
            assertThat(driver.read("shop.commands")).isEmpty();
        }
    }

    /** The router has only the blocked event's record, which must not be sent under the blocker's id. */
    @Test
    void doesNotDispatchUnknownBlockingEvent() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.FAILED, "b", 1, "1:11", Map.of(WAIT, "1000", PLACE, "1:11"));
            driver.advance(Duration.ofSeconds(1));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            for (int times = 1; times <= 4; times++) {
                reply(driver, RecordKind.BEHIND, "b", 1 + times, "1:11", Map.of(BEHIND, "a", PLACE, "1:11"));
                driver.advance(Duration.ofSeconds(30));
                assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            }
        }
    }

    /** The resume message arrives through the WAL. The event keeps its stored record and takes the message's revision. */
    @Test
    void resumedEventIsDispatchedWithNewRevision() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", Map.of(WAIT, "3155760000000", PLACE, "1:10"));
            reply(driver, RecordKind.BEHIND, "b", 1, "1:11", Map.of(BEHIND, "a", PLACE, "1:11"));
            driver.advance(Duration.ofMinutes(61));
            assertThat(driver.readIds(REDELIVERY))
                    .as("the paused row is rechecked")
                    .containsExactly("a");
            reply(driver, RecordKind.EARLY, "a", 1, "1:10", Map.of(WAIT, "3155760000000", PLACE, "1:10"));
            driver.advance(Duration.ofHours(23));
            assertThat(driver.readIds(REDELIVERY)).isEmpty();

            resume(driver, "other", "a", 2, "1:10");
            resume(driver, RouterTestDriver.SUBSCRIPTION, "on no lane", 2, "1:12");
            assertThat(driver.readIds(REDELIVERY)).isEmpty();
            resume(driver, RouterTestDriver.SUBSCRIPTION, "a", 2, "1:10");
            List<RouterTestDriver.OutputRecord> dispatched = driver.read(REDELIVERY);
            assertThat(dispatched).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(dispatched.get(0).text(TURN)).isEqualTo("2");
            assertThat(dispatched.get(0).value()).isEqualTo("payload of a");
            resume(driver, RouterTestDriver.SUBSCRIPTION, "a", 2, "1:10");
            assertThat(driver.read(REDELIVERY))
                    .as("a second resume asks again, because the table may have reused the revision")
                    .extracting(each -> each.text(TURN))
                    .containsExactly("3");

            reply(driver, RecordKind.DONE, "a", 3, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            assertThat(driver.read("shop.commands.redelivery")).isEmpty();
            assertThat(driver.read("shop.commands.dlq")).isEmpty();
        }
    }

    /** A stalled executor or broker can delay the reply that pauses an event. */
    @Test
    void pauseReplyArrivingAfterResumeDoesNotPauseEvent() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            Map<HeaderName, String> paused = Map.of(WAIT, "3155760000000", PLACE, "1:10");
            resume(driver, RouterTestDriver.SUBSCRIPTION, "a", 2, "1:10");
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", paused);
            List<RouterTestDriver.OutputRecord> dispatched = driver.read(REDELIVERY);
            assertThat(dispatched).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(dispatched.get(0).text(TURN)).isEqualTo("1");
            // The executor finds a newer revision in the inbox and reports it.
            reply(driver, RecordKind.FAILED, "a", 2, "1:10", Map.of(WAIT, "0", PLACE, "1:10"));
            assertThat(driver.read(REDELIVERY))
                    .extracting(out -> out.text(TURN))
                    .containsExactly("2");

            reply(driver, RecordKind.FAILED, "a", 3, "1:10", paused);
            driver.advance(Duration.ofMinutes(59));
            assertThat(driver.readIds(REDELIVERY)).as("paused again").isEmpty();
        }
    }

    @Test
    void resumeMayOvertakeFirstReplyOfSubscriptionThatRouterDoesNotKnow() {
        var unaware = new RouterTestDriver.InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES);
        try (RouterTestDriver driver = new RouterTestDriver(new PreloadedStores(), unaware)) {
            resume(driver, RouterTestDriver.SUBSCRIPTION, "a", 2, "1:10");
            reply(driver, RecordKind.FAILED, "a", 1, "1:10", Map.of(WAIT, "3155760000000", PLACE, "1:10"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
        }
    }

    private static void resume(RouterTestDriver driver, String subscription, String id, int revision, String place) {
        Headers headers = RouterTestDriver.rawHeaders(id, "sales.order", "k", RecordKind.CONTROL).toBuilder()
                .put(HeaderName.CONTROL, "run-event-now")
                .put(HeaderName.SUBSCRIPTION, subscription)
                .put(TURN, revision)
                .put(PLACE, place)
                .build();
        driver.pipe(driver.topics.rawCommands(), headers, "k", null);
    }

    private static void reply(
            RouterTestDriver driver,
            RecordKind kind,
            String id,
            int revision,
            String seq,
            Map<HeaderName, String> extraHeaders) {
        Headers.Builder headers = RouterTestDriver.rawHeaders(id, "sales.order", "k", kind).toBuilder()
                .put(SEQ, seq)
                .put(TURN, revision);
        extraHeaders.forEach(headers::put);
        driver.pipe(driver.topics.retry(RouterTestDriver.SUBSCRIPTION), headers.build(), "k", "payload of " + id);
    }
}
