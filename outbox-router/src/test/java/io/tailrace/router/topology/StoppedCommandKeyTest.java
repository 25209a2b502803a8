package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CONTROL;
import static io.tailrace.contract.header.HeaderName.HALTS;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests keys that stop because an executor reports a command or subscription event as dead. */
class StoppedCommandKeyTest {

    private static final String REDELIVERY = "shop.commands.redelivery";
    private static final String DLQ = "shop.commands.dlq";
    private static final String BILLING_REDELIVERY = "shop.billing.redelivery";

    @Test
    void keyStaysStoppedUntilDeadCommandIsReplayed() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "dead", "k", 1, "1:10", Map.of(WAIT, "1000"));
            replyBlocked(driver, "b", "1:11", "dead");
            replyBlocked(driver, "c", "1:12", "dead");
            driver.advance(Duration.ofSeconds(1));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("dead");
            replyDead(driver, "dead", 2, "1:10");
            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(DLQ);
            assertThat(deadLetters)
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly("dead");
            assertThat(deadLetters.get(0).headers().text(HALTS))
                    .as("the header would be outdated once the key resumes")
                    .isEmpty();
            driver.advance(Duration.ofDays(1));
            assertThat(driver.readIds(REDELIVERY))
                    .as("only the dead command is checked while the key is stopped")
                    .containsOnly("dead");

            driver.sendControl("requeue", "dead", "k", 3, "1:10", null);
            assertThat(driver.read(DLQ))
                    .extracting(RouterTestDriver.OutputRecord::value)
                    .containsExactly((String) null);
            List<RouterTestDriver.OutputRecord> dispatched = driver.read(REDELIVERY);
            assertThat(dispatched).extracting(RouterTestDriver.OutputRecord::id).containsExactly("dead");
            assertThat(dispatched.get(0).text(TURN)).isEqualTo("3");
            assertThat(dispatched.get(0).headers().text(HALTS)).isEmpty();
            replyDead(driver, "dead", 2, "1:10");
            assertThat(driver.read(DLQ)).as("a duplicate DEAD reply is ignored").isEmpty();
            driver.reply(RecordKind.DONE, "dead", "k", 3, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b", "c");
        }
    }

    @Test
    void checkOfAStoppedEventHasItsOrigin() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            Map<HeaderName, String> dead = Map.of(HALTS, "true", REASON, "rejected", HeaderName.CE_TENANTID, "north");
            sendBillingRecord(driver, RecordKind.DEAD, "dead", 1, "1:10", dead);
            sendBillingRecord(driver, RecordKind.FAILED, "later", 1, "1:11", Map.of(WAIT, "0"));

            assertThat(driver.read(BILLING_REDELIVERY)).singleElement().satisfies(check -> {
                assertThat(check.id()).isEqualTo("dead");
                assertThat(check.text(HeaderName.CE_TENANTID)).isEqualTo("north");
                assertThat(check.value()).isNull();
            });
        }
    }

    @Test
    void rowArrivingAtStoppedKeyWaitsUntilSkip() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            replyBlocked(driver, "b", "1:11", "dead");
            for (int hours = 0; hours < 24; hours++) {
                driver.advance(Duration.ofHours(1));
            }
            assertThat(driver.readIds(REDELIVERY)).containsExactly("dead", "dead", "dead", "dead");
            replyDead(driver, "dead", 1, "1:10");
            assertThat(driver.readIds(DLQ))
                    .as("a check writes no second letter")
                    .containsExactly("dead");

            // The same key is independent in another source or subscription.
            driver.reply(RecordKind.FAILED, "x", "k", 1, "1:9", Map.of(HeaderName.CE_SOURCE, "shop/books", WAIT, "0"));
            sendBillingRecord(driver, RecordKind.FAILED, "y", 1, "1:12", Map.of(WAIT, "0"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("x");
            assertThat(driver.readIds(BILLING_REDELIVERY)).containsExactly("y");

            driver.sendControl("skip", "dead", "k", 2, "1:10", null);
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            assertThat(driver.read(DLQ)).as("the dead letter is kept").isEmpty();
            // A delayed reply from before the skip.
            replyDead(driver, "dead", 1, "1:10");
            driver.reply(RecordKind.DONE, "b", "k", 1, "1:11", Map.of());
            replyBlocked(driver, "c", "1:13", "gone-since");
            assertThat(driver.readIds(REDELIVERY))
                    .as("the key is not stopped again")
                    .containsExactly("c");
            driver.sendControl("requeue", "dead", "k", 3, "1:10", null);
            assertThat(driver.readIds(REDELIVERY)).containsExactly("dead");
        }
    }

    @Test
    void checksEachStopOnceThoughOneTickCannotCheckAll() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            List<String> ids =
                    IntStream.range(0, 1_100).mapToObj(n -> "dead" + n).toList();
            ids.forEach(id -> driver.reply(RecordKind.DEAD, id, "key of " + id, 1, "1:10", Map.of(HALTS, "true")));

            driver.advance(Duration.ofHours(6));
            driver.advance(Duration.ofMinutes(1));
            driver.advance(Duration.ofMinutes(1));

            assertThat(driver.readIds(REDELIVERY)).containsExactlyInAnyOrderElementsOf(ids);
        }
    }

    /** The check has no payload, and the letter may hold the last copy. */
    @Test
    void checkOfLostCommandFreesItsKeyAndKeepsItsDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            replyBlocked(driver, "b", "1:11", "dead");
            for (int checks = 0; checks < 2; checks++) {
                driver.reply(RecordKind.DEAD, "dead", "k", 2, "1:10", Map.of(REASON, "row-gone"));
            }

            assertThat(driver.read(DLQ))
                    .extracting(letter -> letter.text(REASON))
                    .containsExactly("rejected");
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    @Test
    void checkWritesNoSecondDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            replyDead(driver, "dead", 1, "1:10");

            assertThat(driver.readIds(DLQ)).containsExactly("dead");
        }
    }

    @Test
    void replayThatACheckHasOvertakenDeletesDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            driver.reply(RecordKind.FAILED, "dead", "k", 3, "1:10", Map.of(WAIT, "1000"));
            driver.sendControl("requeue", "dead", "k", 2, "1:10", null);

            assertThat(driver.read(DLQ))
                    .extracting(RouterTestDriver.OutputRecord::value)
                    .containsExactly("payload of dead", null);
        }
    }

    /** The blocked row is dispatched with backoff until the DEAD reply arrives. */
    @Test
    void deadReplyAfterBlockedReplyStillStopsKey() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyBlocked(driver, "b", "1:11", "dead");
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            driver.reply(RecordKind.BEHIND, "b", "k", 2, "1:11", Map.of(BEHIND, "dead"));
            replyDead(driver, "dead", 1, "1:10");
            driver.advance(Duration.ofDays(1));
            assertThat(driver.readIds(REDELIVERY)).containsOnly("dead");
            driver.sendControl("skip", "dead", "k", 2, "1:10", null);
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    /** An executor can report the replayed row's new state before the control message arrives through the WAL. */
    @Test
    void lateReplayMessageStillRemovesDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            assertThat(driver.readIds(DLQ)).containsExactly("dead");
            driver.reply(RecordKind.FAILED, "dead", "k", 2, "1:10", Map.of(WAIT, "0"));
            assertThat(driver.readIds(REDELIVERY)).contains("dead");
            driver.sendControl("requeue", "dead", "k", 2, "1:10", null);
            assertThat(driver.read(DLQ))
                    .extracting(RouterTestDriver.OutputRecord::value)
                    .containsExactly((String) null);
            assertThat(driver.read(REDELIVERY))
                    .as("the row is already dispatched")
                    .isEmpty();
        }
    }

    /** The operator skips the row before its dead letter exists. The dead letter is still written, and the key resumes. */
    @Test
    void skipBeforeDeadReplyRechecksRowAndResumesKey() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendControl("skip", "dead", "k", 2, "1:10", null);
            replyDead(driver, "dead", 1, "1:10");
            List<RouterTestDriver.OutputRecord> rechecked = driver.read(REDELIVERY);
            assertThat(rechecked).extracting(RouterTestDriver.OutputRecord::id).containsExactly("dead");
            assertThat(rechecked.get(0).text(TURN)).isEqualTo("2");
            replyBlocked(driver, "b", "1:11", "dead");
            driver.reply(RecordKind.DEAD, "dead", "k", 2, "1:10", Map.of(REASON, "rejected"));
            assertThat(driver.readIds(DLQ)).containsExactly("dead");
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    @Test
    void cancellingAllDeadCommandsResumesKey() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            replyDead(driver, "second", 1, "1:11");
            replyBlocked(driver, "b", "1:12", "dead");
            driver.sendControl("cancel", "second", "k", 1, "1:11", null);
            assertThat(driver.readIds(REDELIVERY))
                    .as("the head still stops the key")
                    .isEmpty();
            driver.sendControl("cancel", "dead", "k", 1, "1:10", null);
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    /** Covers a skip or replay message that was lost in Kafka, after which upkeep dispatches the overdue rows. */
    @Test
    void stoppedHeadIsRecheckedOnUpkeepDispatchOrLaterFailure() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            replyBlocked(driver, "b", "1:11", "dead");
            driver.read(DLQ);
            driver.sendControl("wake", "b", "k", 1, "1:11", null);
            List<RouterTestDriver.OutputRecord> rechecked = driver.read(REDELIVERY);
            assertThat(rechecked).extracting(RouterTestDriver.OutputRecord::id).containsExactly("dead");
            assertThat(rechecked.get(0).text(TURN)).isEqualTo("1");
            assertThat(rechecked.get(0).text(KIND)).isEqualTo("redelivery");
            replyDead(driver, "dead", 1, "1:10");
            assertThat(driver.read(DLQ))
                    .as("the dead letter is not written twice")
                    .isEmpty();
            assertThat(driver.readIds(REDELIVERY))
                    .as("the key is still stopped")
                    .isEmpty();

            driver.reply(RecordKind.FAILED, "c", "k", 1, "1:12", Map.of(WAIT, "0"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("dead");
            driver.reply(RecordKind.DEAD, "dead", "k", 1, "1:10", Map.of(REASON, "rejected"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            assertThat(driver.read(DLQ)).isEmpty();
        }
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyDead(driver, "dead", 1, "1:10");
            driver.sendControl("wake", "dead", "k", 2, "1:10", null);
            assertThat(driver.read(REDELIVERY))
                    .as("the row is pending again in the database")
                    .last()
                    .satisfies(out -> assertThat(out.text(TURN)).isEqualTo("2"));
        }
    }

    @Test
    void subscriptionReplayUsesRevisionOfDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            stopSubscriptionKey(driver);
            sendBillingRecord(driver, RecordKind.REPLAY, "dead", 3, "1:10", Map.of());
            List<RouterTestDriver.OutputRecord> dispatched = driver.read(BILLING_REDELIVERY);
            assertThat(dispatched).extracting(RouterTestDriver.OutputRecord::id).containsExactly("dead");
            assertThat(dispatched.get(0).text(KIND)).isEqualTo("replay");
            assertThat(dispatched.get(0).text(TURN)).isEqualTo("3");
            sendBillingRecord(driver, RecordKind.DONE, "dead", 3, "1:10", Map.of());
            assertThat(driver.readIds(BILLING_REDELIVERY)).containsExactly("b");
            assertThat(driver.read("shop.commands.redelivery")).isEmpty();
        }
    }

    @Test
    void subscriptionEventIsSkippedOrDiscardedThroughRetryTopic() {
        for (String action : List.of("skip", "discard")) {
            try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
                stopSubscriptionKey(driver);
                sendBillingRecord(driver, RecordKind.CONTROL, "b", 3, "1:11", Map.of(CONTROL, action));
                assertThat(driver.readIds(BILLING_REDELIVERY))
                        .as("the action targets a row that is not stopped")
                        .isEmpty();
                sendBillingRecord(driver, RecordKind.CONTROL, "dead", 3, "1:10", Map.of(CONTROL, action));
                assertThat(driver.readIds(BILLING_REDELIVERY)).containsExactly("b");
                assertThat(driver.read("shop.billing.dlq"))
                        .extracting(RouterTestDriver.OutputRecord::value)
                        .as(action)
                        .isEqualTo(action.equals("skip") ? List.of() : java.util.Collections.singletonList(null));
                sendBillingRecord(driver, RecordKind.DEAD, "dead", 3, "1:10", Map.of(HALTS, "true"));
                sendBillingRecord(driver, RecordKind.DONE, "b", 1, "1:11", Map.of());
                sendBillingRecord(driver, RecordKind.BEHIND, "c", 1, "1:12", Map.of());
                assertThat(driver.readIds(BILLING_REDELIVERY))
                        .as("a duplicate DEAD reply does not stop the key")
                        .containsExactly("c");
            }
        }
    }

    /** Stops a subscription's key at a dead event, with one event waiting. */
    private static void stopSubscriptionKey(RouterTestDriver driver) {
        sendBillingRecord(driver, RecordKind.DEAD, "dead", 3, "1:10", Map.of(REASON, "rejected", HALTS, "true"));
        sendBillingRecord(driver, RecordKind.BEHIND, "b", 1, "1:11", Map.of(BEHIND, "dead"));
        driver.advance(Duration.ofDays(1));
        assertThat(driver.readIds("shop.billing.dlq")).containsExactly("dead");
        assertThat(driver.readIds(BILLING_REDELIVERY)).isEmpty();
    }

    private static void replyDead(RouterTestDriver driver, String id, int revision, String place) {
        driver.reply(RecordKind.DEAD, id, "k", revision, place, Map.of(REASON, "rejected", HALTS, "true"));
    }

    private static void replyBlocked(RouterTestDriver driver, String id, String place, String blockerId) {
        driver.reply(RecordKind.BEHIND, id, "k", 1, place, Map.of(BEHIND, blockerId));
    }

    private static void sendBillingRecord(
            RouterTestDriver driver,
            RecordKind kind,
            String id,
            int revision,
            String seq,
            Map<HeaderName, String> extraHeaders) {
        Headers.Builder headers = RouterTestDriver.rawHeaders(id, "sales.order", "k", kind).toBuilder()
                .put(SEQ, seq)
                .put(TURN, revision)
                .put(PLACE, seq);
        extraHeaders.forEach(headers::put);
        driver.pipe(driver.topics.retry(RouterTestDriver.SUBSCRIPTION), headers.build(), "k", "payload of " + id);
    }
}
