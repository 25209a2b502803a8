package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Counts the reads of the state stores. A row whose key does not wait must cause none. */
class StoreReadsTest {

    private static final String SALES = "shop.events.sales";
    private static final String STOCK = "shop.events.stock";
    private static final String INVALID_NAME = "invalid";

    /** A dead letter that lets its key continue is remembered outside the lanes, to mark its replay as late. */
    private static final RoutesConfig CONTINUING =
            new RoutesConfig(RoutesConfig.Default.CONTEXT, true, OnDeadLetter.CONTINUE, List.of());

    private PreloadedStores stores = new PreloadedStores();

    @Test
    void rowsReadNothingWhileOtherKeysWaitOrHaveDeadLetters() {
        try (RouterTestDriver driver = start()) {
            driver.sendEvent("waits", "stock.counted", "blocked");
            driver.sendEvent("dies", INVALID_NAME, "dead");
            driver.sendCommand("later", "ship-order", "free", RouterTestDriver.START.plusSeconds(60));
            driver.reply(RecordKind.FAILED, "fails", "failing", 1, "1:7", Map.of(HeaderName.WAIT, "60000"));
            assertThat(driver.storeSize(RouterTopology.LANE_STORE)).isEqualTo(2);
            assertThat(driver.readIds(driver.topics.deadLetters("events"))).containsExactly("dies");

            assertPassesWithoutReads(driver, "free");
        }
    }

    @Test
    void keyReadsNothingOnceItNoLongerWaits() {
        try (RouterTestDriver driver = start()) {
            driver.sendEvent("first", "stock.counted", "freed");
            driver.destinations.remove(STOCK);
            driver.advance(Duration.ofSeconds(20));
            assertThat(driver.readIds(STOCK)).containsExactly("first");

            assertPassesWithoutReads(driver, "freed");
        }
    }

    @Test
    void deadLetterCostsOnlyTheNextEventOfItsKeyARead() {
        try (RouterTestDriver driver = start()) {
            driver.sendEvent("dies", INVALID_NAME, "dead");
            driver.sendEvent("next", "sales.order-placed", "dead");
            assertThat(driver.readIds(SALES)).containsExactly("next");

            assertPassesWithoutReads(driver, "dead");
        }
    }

    /** A restore, a standby's promotion and an aborted transaction all open a task on stores that it did not write. */
    @Test
    void reopenedTaskKnowsWhichKeysWait() {
        int lanes = 10_050;
        try (RouterTestDriver driver = start()) {
            driver.sendEvent("dies", INVALID_NAME, "dead");
            for (int i = 0; i < lanes; i++) {
                driver.sendEvent("waits-" + i, "stock.counted", "blocked-" + i);
            }
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = start()) {
            // The first and the last key of the store. The epoch is higher, because a new driver's offsets start at 0.
            for (String key : List.of("blocked-0", "blocked-" + (lanes - 1))) {
                Headers behind = RouterTestDriver.rawHeaders("behind", "sales.order-placed", key, RecordKind.EVENT);
                driver.pipe(driver.topics.rawEvents(), behind.with(HeaderName.SEQ, "2"), key, "payload");
            }
            assertThat(driver.readIds(SALES)).isEmpty();
            assertThat(driver.registry
                            .get("tailrace.router.blocked.keys")
                            .gauge()
                            .value())
                    .isEqualTo(lanes);

            assertPassesWithoutReads(driver, "free");

            driver.sendEvent("newer", "sales.order-placed", "dead");
            Headers replay = RouterTestDriver.rawHeaders("dies", "sales.order-placed", "dead", RecordKind.REPLAY)
                    .with(HeaderName.SEQ, "1:0")
                    .with(HeaderName.REPLAY_ID, "r-1");
            driver.pipe(driver.topics.retry("events"), replay, "dead", "payload");
            assertThat(driver.read(SALES))
                    .extracting(record -> record.text(HeaderName.LATE))
                    .containsExactly("", "true");
        }
    }

    private RouterTestDriver start() {
        RouterTestDriver driver = new RouterTestDriver(CONTINUING, RedactConfig.NONE, stores);
        driver.destinations.put(STOCK, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
        return driver;
    }

    private void assertPassesWithoutReads(RouterTestDriver driver, String key) {
        // A task reads the clock of a source once, at its first command.
        driver.sendCommand("first", "ship-order", "other", driver.clock.instant());
        driver.read(driver.topics.commands());
        int before = stores.reads();
        driver.sendEvent("event", "sales.order-placed", key);
        driver.sendEvent("unkeyed", "sales.order-placed", null);
        driver.sendCommand("command", "ship-order", key, driver.clock.instant());
        assertThat(stores.reads() - before).as("store reads").isZero();
        assertThat(driver.readIds(SALES)).containsExactly("event", "unkeyed");
        assertThat(driver.readIds(driver.topics.commands())).containsExactly("command");
    }
}
