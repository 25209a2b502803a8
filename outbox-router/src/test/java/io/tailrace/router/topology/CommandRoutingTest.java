package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CE_SOURCE;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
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
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the topology schedules, retries and dead-letters commands. */
class CommandRoutingTest {

    private static final String COMMANDS = "shop.commands";
    private static final String REDELIVERY = "shop.commands.redelivery";
    private static final String RETRY_ORIGIN = "shop.commands.retry-0@2";
    private static final String COMMANDS_DLQ = "shop.commands.dlq";

    @Test
    void dispatchesCommandExactlyWhenDue() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            Instant due = RouterTestDriver.START.plusSeconds(60);
            driver.sendCommand("later", "ship-order", "k", due);
            driver.sendCommand("now", "ship-order", "k", RouterTestDriver.START);
            assertThat(driver.readIds(COMMANDS)).containsExactly("now");

            driver.advanceAndMark(Duration.ofMillis(59_999));
            assertThat(driver.readIds(COMMANDS)).isEmpty();
            driver.advanceAndMark(Duration.ofMillis(1));
            List<RouterTestDriver.OutputRecord> out = driver.read(COMMANDS);
            assertThat(out).extracting(RouterTestDriver.OutputRecord::id).containsExactly("later");
            assertThat(out.get(0).text(KIND)).isEqualTo("command");
            assertThat(out.get(0).text(TURN)).isEqualTo("0");
            assertThat(out.get(0).text(SEQ)).isEqualTo("1:0");
            assertThat(out.get(0).value()).isEqualTo("payload of later");
        }
    }

    /** The malformed reply becomes a dead letter, and its row is dispatched again after a timeout. */
    @Test
    void malformedReplyDoesNotBlockKeyForever() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "a", "k", 1, "1:10", Map.of(WAIT, "1000", ATTEMPT, "1"));
            driver.reply(RecordKind.BEHIND, "b", "k", 1, "1:11", Map.of(BEHIND, "a"));
            driver.advance(Duration.ofSeconds(1));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
            driver.reply(RecordKind.DONE, "a", "k", 1, "1:10", Map.of(TURN, "of another release"));
            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(COMMANDS_DLQ);
            assertThat(deadLetters)
                    .as("keyed by origin, not by row id")
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly(RETRY_ORIGIN);
            assertThat(deadLetters.get(0).text(HeaderName.STAGE)).isEqualTo("control");

            driver.advance(Duration.ofMinutes(14));
            assertThat(driver.readIds(REDELIVERY))
                    .as("before the reply timeout")
                    .isEmpty();
            driver.advance(Duration.ofMinutes(3));
            List<RouterTestDriver.OutputRecord> again = driver.read(REDELIVERY);
            assertThat(again).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(again.get(0).text(TURN)).as("the revision is unchanged").isEqualTo("1");
            driver.reply(RecordKind.DONE, "a", "k", 1, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    /** Only a malformed reply of kind DEAD is keyed by its row id. */
    @Test
    void malformedReplyDoesNotReplaceDeadLetterOfItsRow() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.DEAD, "a", "k", 1, "1:10", Map.of(REASON, "rejected"));
            driver.reply(RecordKind.DONE, "a", "k", 1, "1:10", Map.of(TURN, "of another release"));
            driver.reply(RecordKind.DEAD, "b", "k", 1, "1:11", Map.of(SEQ, "nowhere"));
            assertThat(driver.read(COMMANDS_DLQ))
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly("a", "shop.commands.retry-0@1", "b");
        }
    }

    @Test
    void actionsOfTheRetryTopicsAreUnknownOnTheRawTopic() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendControl("discard", "a", "k", 1, null, null);
            driver.sendControl("forget", "a", "k", 1, null, null);
            assertThat(driver.read(COMMANDS_DLQ))
                    .extracting(letter -> letter.text(HeaderName.ERROR_CLASS))
                    .containsExactly("UnknownAct", "UnknownAct");
        }
    }

    /** The action is keyed by its origin, so it does not replace the row's own dead letter. */
    @Test
    void unknownActionBecomesDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendControl("hold", "a", "k", 1, null, null);
            driver.pipe(
                    driver.topics.rawCommands(),
                    RouterTestDriver.rawHeaders("a", "ship-order", "k", RecordKind.CONTROL),
                    "k",
                    null);
            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(COMMANDS_DLQ);
            assertThat(deadLetters)
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsExactly("shop.raw.commands-0@0", "shop.raw.commands-0@1");
            assertThat(deadLetters.get(0).text(HeaderName.STAGE)).isEqualTo("control");
            assertThat(deadLetters.get(0).text(HeaderName.ERROR_MESSAGE)).contains("'hold'");
        }
    }

    @Test
    void dueCommandPrecedesNewlyArrivedCommand() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendCommand("scheduled", "ship-order", "k", RouterTestDriver.START.plusSeconds(1));
            driver.clock.advance(Duration.ofSeconds(2));
            driver.sendCommand("just-come", "ship-order", "k", RouterTestDriver.START);
            assertThat(driver.readIds(COMMANDS)).containsExactly("scheduled", "just-come");
        }
    }

    @Test
    void retriesFailedCommandThenDispatchesBlockedOnesInOrder() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "a", "k", 1, "1:10", Map.of(WAIT, "10000", ATTEMPT, "1"));
            driver.reply(RecordKind.BEHIND, "c", "k", 1, "1:12", Map.of(BEHIND, "a"));
            driver.reply(RecordKind.BEHIND, "b", "k", 1, "1:11", Map.of(BEHIND, "a"));
            driver.advance(Duration.ofMillis(9_999));
            assertThat(driver.readIds(REDELIVERY)).isEmpty();

            driver.advance(Duration.ofMillis(1));
            List<RouterTestDriver.OutputRecord> head = driver.read(REDELIVERY);
            assertThat(head).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(head.get(0).text(KIND)).isEqualTo("redelivery");
            assertThat(head.get(0).text(PLACE)).isEqualTo("1:10");
            assertThat(head.get(0).text(TURN)).isEqualTo("1");
            assertThat(head.get(0).value()).isEqualTo("payload of a");

            driver.reply(RecordKind.DONE, "a", "k", 1, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b", "c");
            driver.reply(RecordKind.DONE, "b", "k", 1, "1:11", Map.of());
            driver.reply(RecordKind.DONE, "c", "k", 1, "1:12", Map.of());
            driver.advance(Duration.ofDays(1));
            assertThat(driver.readIds(REDELIVERY)).isEmpty();
        }
    }

    @Test
    void sameKeyInDifferentSourcesIsIndependent() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "a", "k", 1, "1:10", Map.of(WAIT, "10000", ATTEMPT, "1"));
            Map<HeaderName, String> otherSource = Map.of(CE_SOURCE, "shop/books", WAIT, "5000", ATTEMPT, "1");
            driver.reply(RecordKind.FAILED, "b", "k", 1, "1:11", otherSource);
            driver.advance(Duration.ofSeconds(5));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            driver.reply(RecordKind.DONE, "b", "k", 1, "1:11", Map.of(CE_SOURCE, "shop/books"));
            assertThat(driver.readIds(REDELIVERY)).as("still waits").isEmpty();
            driver.advance(Duration.ofSeconds(5));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
        }
    }

    @Test
    void ignoresDuplicateAndOutdatedReplies() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "a", "k", 2, "1:10", Map.of(WAIT, "10000"));
            driver.advance(Duration.ofSeconds(10));
            driver.reply(RecordKind.FAILED, "a", "k", 2, "1:10", Map.of(WAIT, "0"));
            driver.reply(RecordKind.FAILED, "a", "k", 1, "1:10", Map.of(WAIT, "0"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
        }
    }

    @Test
    void invalidCommandBecomesDeadLetterAfterExecutorRejectsIt() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendCommand("a", "no name!", "k", RouterTestDriver.START);
            List<RouterTestDriver.OutputRecord> out = driver.read(COMMANDS);
            assertThat(out).hasSize(1);
            assertThat(out.get(0).text(KIND)).isEqualTo("bury");
            assertThat(out.get(0).text(REASON)).isEqualTo("name-invalid");
            assertThat(driver.readIds(COMMANDS_DLQ)).isEmpty();

            driver.reply(RecordKind.DEAD, "a", "k", 1, "1:0", Map.of(REASON, "name-invalid", ATTEMPT, "1"));
            List<RouterTestDriver.OutputRecord> dead = driver.read(COMMANDS_DLQ);
            assertThat(dead).hasSize(1);
            assertThat(dead.get(0).key()).isEqualTo("a");
            assertThat(dead.get(0).text(REASON)).isEqualTo("name-invalid");
        }
    }

    @Test
    void replayRemovesDeadLetterAndDispatchesAtOriginalPlace() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.DEAD, "a", "k", 5, "1:10", Map.of(REASON, "retries-exhausted"));
            assertThat(driver.read(COMMANDS_DLQ)).hasSize(1);

            driver.sendControl("requeue", "a", "k", 6, "1:10", null);
            driver.sendControl("requeue", "a", "k", 6, "1:10", null);
            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(COMMANDS_DLQ);
            assertThat(deadLetters).hasSize(1);
            assertThat(deadLetters.get(0).key()).isEqualTo("a");
            assertThat(deadLetters.get(0).value()).isNull();
            List<RouterTestDriver.OutputRecord> dispatched = driver.read(REDELIVERY);
            assertThat(dispatched).hasSize(1);
            assertThat(dispatched.get(0).text(KIND)).isEqualTo("replay");
            assertThat(dispatched.get(0).text(TURN)).isEqualTo("6");
            assertThat(dispatched.get(0).text(PLACE)).isEqualTo("1:10");

            // A late duplicate of the DEAD reply has an outdated revision.
            driver.reply(RecordKind.DEAD, "a", "k", 5, "1:10", Map.of(REASON, "retries-exhausted"));
            assertThat(driver.read(COMMANDS_DLQ)).isEmpty();
        }
    }

    @Test
    void ignoresLateRepliesForFinishedRow() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.DEAD, "a", "k", 5, "1:10", Map.of(REASON, "retries-exhausted"));
            driver.sendControl("requeue", "a", "k", 6, "1:10", null);
            driver.reply(RecordKind.DONE, "a", "k", 6, "1:10", Map.of());
            driver.read(COMMANDS_DLQ);
            driver.read(REDELIVERY);

            driver.reply(RecordKind.DEAD, "a", "k", 5, "1:10", Map.of(REASON, "retries-exhausted"));
            driver.reply(RecordKind.FAILED, "a", "k", 4, "1:10", Map.of(WAIT, "3600000"));
            assertThat(driver.read(COMMANDS_DLQ)).isEmpty();
            driver.reply(RecordKind.BEHIND, "b", "k", 1, "1:11", Map.of(BEHIND, "gone-since"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    @Test
    void staleHeadIsDispatchedAtOnceWhenLaterRowFails() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            // A late reply for a finished row that the router no longer remembers.
            driver.reply(RecordKind.FAILED, "phantom", "k", 1, "1:10", Map.of(WAIT, "3600000"));
            driver.reply(RecordKind.FAILED, "b", "k", 1, "1:11", Map.of(WAIT, "10000"));
            driver.reply(RecordKind.BEHIND, "c", "k", 1, "1:12", Map.of(BEHIND, "b"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("phantom");
            driver.reply(RecordKind.DONE, "phantom", "k", 4, "1:10", Map.of());
            driver.advance(Duration.ofSeconds(10));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    @Test
    void runNowDispatchesUnstampedCommandWithoutPayload() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendCommand("a", "ship-order", "k", RouterTestDriver.START.plusSeconds(3600));
            driver.sendControl("run-now", "a", "k", 0, null, null);
            List<RouterTestDriver.OutputRecord> out = driver.read(COMMANDS);
            assertThat(out).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(out.get(0).text(KIND)).isEqualTo("command");
            assertThat(out.get(0).text(PAYLOAD)).isEqualTo("omitted");
        }
    }

    @Test
    void repeatedlyRescheduledCommandIsDispatchedOnce() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendCommand("a", "ship-order", "k", RouterTestDriver.START.plusSeconds(1));
            for (int second = 2; second <= 60; second++) {
                driver.sendControl("reschedule", "a", "k", 0, null, RouterTestDriver.START.plusSeconds(second));
            }
            for (int second = 1; second < 60; second++) {
                driver.advanceAndMark(Duration.ofSeconds(1));
                assertThat(driver.readIds(COMMANDS)).isEmpty();
                // EARLY replies to records that were already in flight, each with a slightly later due time.
                String wait = Long.toString(60_000 - second * 1_000L + second);
                Headers early = RouterTestDriver.rawHeaders("a", "ship-order", "k", RecordKind.EARLY)
                        .with(SEQ, "1:" + second)
                        .with(WAIT, wait);
                driver.pipe(driver.topics.retry("commands"), early, "k", null);
            }
            driver.advanceAndMark(Duration.ofSeconds(2));
            assertThat(driver.readIds(COMMANDS)).containsExactly("a");
        }
    }

    @Test
    void runNowKeepsPayloadOfWaitingRow() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "a", "k", 1, "1:10", Map.of(WAIT, "600000"));
            driver.sendControl("run-now", "a", "k", 2, "1:10", null);
            List<RouterTestDriver.OutputRecord> out = driver.read(REDELIVERY);
            assertThat(out).hasSize(1);
            assertThat(out.get(0).text(TURN)).isEqualTo("2");
            assertThat(out.get(0).value()).isEqualTo("payload of a");
        }
    }

    /** The database sends two control messages: one vacates the old place, and one schedules the row without a place. */
    @Test
    void postponedCommandUnblocksItsKey() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "a", "k", 1, "1:10", Map.of(WAIT, "600000"));
            driver.reply(RecordKind.BEHIND, "b", "k", 1, "1:11", Map.of(BEHIND, "a"));
            driver.sendControl("reschedule", "a", "k", 2, "1:10", RouterTestDriver.START);
            driver.sendControl("reschedule", "a", "k", 3, null, RouterTestDriver.START.plusSeconds(3600));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("a");
            driver.reply(RecordKind.DONE, "a", "k", 2, "1:10", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            // The DONE reply applied only to the old revision, so the row is still scheduled.
            driver.advanceAndMark(Duration.ofHours(1));
            List<RouterTestDriver.OutputRecord> due = driver.read(COMMANDS);
            assertThat(due).extracting(RouterTestDriver.OutputRecord::id).containsExactly("a");
            assertThat(due.get(0).text(TURN)).isEqualTo("3");
        }
    }

    @Test
    void earlyReplyWithoutPlaceReschedulesCommand() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            Headers early = RouterTestDriver.rawHeaders("a", "ship-order", "k", RecordKind.EARLY)
                    .with(SEQ, "1:0")
                    .with(WAIT, "5000");
            driver.pipe(driver.topics.retry("commands"), early, "k", "payload of a");
            driver.advance(Duration.ofMillis(4_999));
            assertThat(driver.readIds(COMMANDS)).isEmpty();
            driver.advance(Duration.ofMillis(1));
            List<RouterTestDriver.OutputRecord> out = driver.read(COMMANDS);
            assertThat(out).extracting(RouterTestDriver.OutputRecord::value).containsExactly("payload of a");
        }
    }
}
