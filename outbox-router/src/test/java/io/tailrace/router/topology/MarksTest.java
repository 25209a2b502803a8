package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.router.topology.RouterTestDriver.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.ByteWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Bytes;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how commands follow the clock of their source. Times are seconds after {@link RouterTestDriver#START}. */
class MarksTest {

    private static final String SHOP = "shop/shop";
    private static final String BOOKS = "shop/books";
    private static final Duration DAY = Duration.ofDays(1);

    /** The key of the source's clock in the store {@code past}. */
    private static final Bytes CLOCK_OF_SHOP = Bytes.wrap(new ByteWriter(16)
            .writeByte(7)
            .writeByte(1)
            .writeString(SHOP)
            .toBytes()
            .array());

    private RouterTestDriver driver = new RouterTestDriver(CONTEXT);

    @AfterEach
    void close() {
        driver.close();
    }

    @Test
    void noTimeoutAndNoRestartEndsTheWait() {
        command(SHOP, "cancel", "k", 0, 60);
        mark(SHOP, 0);
        restart();
        driver.advance(DAY);
        driver.advance(DAY);
        mark(SHOP, 59);
        assertThat(dispatched()).isEmpty();

        command(SHOP, "paid", "k", 59, 58);
        mark(SHOP, 60);
        assertThat(dispatched()).containsExactly("paid", "cancel");
        assertThat(driver.read("shop.commands.dlq")).isEmpty();
    }

    /** Release 0.7 stored no clock. Release 0.8 stored a 0 for a source whose engine had sent no mark. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storedCommandDoesNotOvertakeABacklogWithoutMarks(boolean hasStoredClock) {
        command(SHOP, "cancel", "k", 0, 60);
        PreloadedStores stores = driver.copyStores();
        stores.entriesOf("past").remove(CLOCK_OF_SHOP);
        if (hasStoredClock) {
            ByteWriter clock = new ByteWriter(16).writeByte(1).writeByte(0).writeLong(0);
            stores.put("past", CLOCK_OF_SHOP, clock.toBytes().array());
        }
        restart(stores);
        driver.advance(DAY);
        driver.advance(DAY);
        command(SHOP, "reserved", "k", 58, 58);
        driver.advance(DAY);
        command(SHOP, "paid", "k", 59, 59);
        mark(SHOP, 60);

        assertThat(dispatched()).containsExactly("reserved", "paid", "cancel");
    }

    @Test
    void releaseOutlastsARestartAndEndsWithTheSourcesNextRecord() {
        command(SHOP, "overdue", "k", 0, 60);
        command(SHOP, "in two days", "k", 0, 2 * 86_400);
        command(SHOP, "in three days", "k", 0, 3 * 86_400);
        command(BOOKS, "not released", "k", 0, 60);
        driver.advance(DAY);
        release(SHOP);
        driver.advance(Duration.ofSeconds(1));
        assertThat(dispatched()).containsExactly("overdue");

        restart();
        driver.advance(DAY.multipliedBy(2));
        driver.advance(Duration.ofSeconds(1));
        assertThat(dispatched()).containsExactly("in two days");

        command(SHOP, "backlog", "k", 100, 100);
        driver.advance(DAY);
        driver.advance(DAY);
        assertThat(dispatched()).containsExactly("backlog");
    }

    /** A router of release 0.8 waits for a source only if the byte after the version is 1. */
    @Test
    void storedClockTellsTheLastReleaseWhetherToWait() {
        command(SHOP, "cancel", "k", 0, 60);
        assertThat(driver.copyStores().entriesOf("past").get(CLOCK_OF_SHOP)).startsWith(1, 1);

        release(SHOP);
        assertThat(driver.copyStores().entriesOf("past").get(CLOCK_OF_SHOP)).startsWith(1, 2);
    }

    @Test
    void routerThatReadsItsOwnBacklogDoesNotBlameTheEngine() {
        mark(SHOP, 0);
        driver.advance(Duration.ofMinutes(10));

        // The engine has captured each command at once. Each is due after the commit of the next.
        for (int second = 1; second <= 100; second++) {
            Headers command = headers(SHOP, "c" + second, "k", second, second + 5);
            driver.pipe(driver.topics.rawCommands(), command, "k", "{}", START.plusSeconds(second));
            driver.advance(Duration.ofSeconds(1));
            assertThat(driver.metrics.awaitedSources()).isEmpty();
        }

        driver.advance(Duration.ofSeconds(31));
        assertThat(driver.metrics.awaitedSources()).as("once nothing follows").containsExactly(SHOP);
    }

    @Test
    void engineThatLagsIsAwaitedAlthoughItsRecordsArrive() {
        mark(SHOP, 0);
        command(SHOP, "timer", "k", 0, 500);
        driver.advance(Duration.ofSeconds(500));

        for (int second = 1; second <= 40; second++) {
            command(SHOP, "late" + second, "k", second, second);
            driver.advance(Duration.ofSeconds(1));
        }

        assertThat(driver.metrics.awaitedSources()).containsExactly(SHOP);
    }

    @Test
    void commandWaitsForOneThatWasCommittedInTheMillisecondBeforeItsTime() {
        mark(SHOP, 0);
        command(SHOP, "cancel", "k", 0, 60);
        String justBefore = START.plusSeconds(60).minusNanos(800_000).toString();
        Headers paid = headers(SHOP, "paid", "k", 59, 59).with(HeaderName.CE_TIME, justBefore);
        driver.pipe(driver.topics.rawCommands(), paid, "k", "{}");
        mark(SHOP, 60);

        assertThat(dispatched()).containsExactly("paid", "cancel");
    }

    @Test
    void silentSourceDelaysNoOtherSourceAndNoCommandWithoutAKey() {
        mark(SHOP, 0);
        mark(BOOKS, 0);
        command(SHOP, "waits", "k", 0, 10);
        command(SHOP, "keyless", null, 0, 20);
        command(BOOKS, "scheduled", "k", 0, 30);
        driver.advance(DAY);
        command(BOOKS, "plain", "k", 40, 40);

        assertThat(dispatched()).containsExactly("keyless", "scheduled", "plain");
    }

    @Test
    void commandsAreDueByAClockThatIsAheadOfTheRouters() {
        command(SHOP, "scheduled", "k", 240, 243);
        command(SHOP, "began later", "k", 242, 241);
        command(SHOP, "began first", "k", 244, 240);
        command(SHOP, "keyless", null, 244, 244);

        assertThat(dispatched()).containsExactly("began later", "scheduled", "began first", "keyless");
    }

    @Test
    void burstKeepsItsOrderThroughARestartAndAClockThatIsSetBack() {
        mark(SHOP, 0);
        for (int n = 0; n < 300; n++) {
            command(SHOP, "burst " + n, "k", 0, 10_000);
        }
        command(SHOP, "before the step", "k", 10_800, 10_800);
        restart();
        // The offsets of a new driver begin at 0 again.
        Headers after = headers(SHOP, "after the step", "k", 5, 5).with(HeaderName.SEQ, "1:1000");
        driver.pipe(driver.topics.rawCommands(), after, "k", "{}");
        driver.advance(Duration.ofSeconds(1));
        assertThat(dispatched()).endsWith("burst 299", "before the step", "after the step");

        command(SHOP, "scheduled", "k", 6, 60);
        driver.advance(DAY);
        assertThat(dispatched()).isEmpty();
    }

    @Test
    void earlyReplyDoesNotTakeACommandAwayFromTheMarks() {
        mark(SHOP, 0);
        command(SHOP, "postponed", "k", 0, 60);
        Headers early = headers(SHOP, "postponed", "k", 0, 60).toBuilder()
                .put(HeaderName.KIND, RecordKind.EARLY.text())
                .put(HeaderName.SEQ, "1:1")
                .put(HeaderName.WAIT, 59_000)
                .build();
        driver.pipe(driver.topics.retry(Topics.COMMANDS), early, "k", "{}");
        driver.advance(DAY);
        assertThat(dispatched()).isEmpty();

        mark(SHOP, 60);
        assertThat(dispatched()).containsExactly("postponed");
    }

    @Test
    void runNowOfAWaitingRowDoesNotWaitForTheRoutersClock() {
        driver.reply(RecordKind.FAILED, "row", "k", 1, "1:10", Map.of(HeaderName.WAIT, "600000"));
        Headers runNow = headers(SHOP, "row", "k", 240, 240).toBuilder()
                .put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, "run-now")
                .put(HeaderName.TURN, 2)
                .put(HeaderName.PLACE, "1:10")
                .build();
        driver.pipe(driver.topics.rawCommands(), runNow, "k", null);
        driver.advance(Duration.ofSeconds(1));

        assertThat(driver.readIds("shop.commands.redelivery")).containsExactly("row");
    }

    private void restart() {
        restart(driver.copyStores());
    }

    private void restart(PreloadedStores stores) {
        driver.close();
        driver = new RouterTestDriver(
                stores, new RouterTestDriver.InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES));
    }

    private List<String> dispatched() {
        return driver.readIds("shop.commands");
    }

    private void release(String source) {
        Headers request = Headers.builder()
                .put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, "forget")
                .put(HeaderName.CE_SOURCE, source)
                .build();
        driver.pipe(driver.topics.retry(Topics.EVENTS), request, "k", null);
    }

    private void mark(String source, int committed) {
        Headers mark = Mark.headers(source, 1, START.plusSeconds(committed).toString());
        driver.pipe(driver.topics.rawCommands(), mark, "mark-0", null);
    }

    private void command(String source, String id, @Nullable String key, int committed, int runAt) {
        driver.pipe(
                driver.topics.rawCommands(), headers(source, id, key, committed, runAt), key == null ? id : key, "{}");
    }

    private static Headers headers(String source, String id, @Nullable String key, int committed, int runAt) {
        return RouterTestDriver.rawHeaders(id, "ship-order", key, RecordKind.COMMAND).toBuilder()
                .put(HeaderName.CE_SOURCE, source)
                .put(HeaderName.CE_TIME, START.plusSeconds(committed).toString())
                .put(HeaderName.NOT_BEFORE, START.plusSeconds(runAt).toEpochMilli())
                .build();
    }
}
