package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the dispatch order of overdue commands. Times are seconds after {@link RouterTestDriver#START}. */
class DueOrderTest {

    private static final String COMMANDS = "shop.commands";
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void dispatchesBacklogInDueOrder() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.advance(HOUR);
            command(driver, "at 180", 1, 180);
            command(driver, "at 60", 2, 60);
            driver.advance(Duration.ofSeconds(1));
            command(driver, "at 120", 3, 120);
            command(driver, "committed at 90", 90, 4);
            command(driver, "at 150", 91, 150);
            driver.advanceAndMark(Duration.ofSeconds(2));
            driver.advance(Duration.ofSeconds(1));

            assertThat(driver.readIds(COMMANDS))
                    .containsExactly("at 60", "committed at 90", "at 120", "at 150", "at 180");
        }
    }

    @Test
    void storedCommandWaitsForBacklogAfterRestart() {
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            command(driver, "stored", 0, 180);
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = new RouterTestDriver(
                stores, new RouterTestDriver.InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES))) {
            driver.clock.advance(HOUR);
            command(driver, "earlier", 10, 60);
            command(driver, "later", 200, 200);

            assertThat(driver.readIds(COMMANDS)).containsExactly("earlier", "stored", "later");
        }
    }

    @Test
    void commandsWithoutRunAtKeepCommitOrderAfterBurst() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            for (int n = 0; n < 300; n++) {
                command(driver, "burst " + n, 0, 10);
            }
            driver.clock.advance(Duration.ofSeconds(20));
            command(driver, "short transaction", 19, 18);
            command(driver, "long transaction", 20, 5);
            driver.advance(HOUR);

            assertThat(driver.readIds(COMMANDS)).endsWith("burst 299", "short transaction", "long transaction");
        }
    }

    @Test
    void delayedCommandDoesNotOvertakeEarlierCommitAfterBurst() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            for (int n = 0; n < 300; n++) {
                command(driver, "burst " + n, 0, 10);
            }
            driver.clock.advance(Duration.ofSeconds(20));
            command(driver, "at once", 17, 17);
            command(driver, "a second later", 17, 18);
            driver.advanceAndMark(HOUR);
            driver.advance(HOUR);

            assertThat(driver.readIds(COMMANDS)).endsWith("burst 299", "at once", "a second later");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"run-now", "wake", "reschedule"})
    void queuedCommandKeepsItsTurnWhenMadeDueAgain(String action) {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            for (int n = 0; n < 600; n++) {
                command(driver, "burst " + n, 0, 10);
            }
            driver.clock.advance(Duration.ofSeconds(20));
            command(driver, "first", 18, 18);
            command(driver, "second", 19, 19);
            Headers control = headers("first", 20, 20)
                    .with(HeaderName.KIND, RecordKind.CONTROL.text())
                    .with(HeaderName.CONTROL, action)
                    .with(HeaderName.TURN, "0");
            driver.pipe(driver.topics.rawCommands(), control, "k", "{}");
            driver.advance(HOUR);

            assertThat(driver.readIds(COMMANDS)).endsWith("burst 599", "first", "second");
        }
    }

    @Test
    void commandThatWaitsForItsSourceDelaysNoRetry() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.advance(HOUR);
            command(driver, "overdue", 0, 1_000);
            driver.reply(RecordKind.FAILED, "retry", "other", 1, "1:10", Map.of(HeaderName.WAIT, "500"));
            driver.advance(Duration.ofMillis(500));

            assertThat(driver.readIds("shop.commands.redelivery")).containsExactly("retry");
            assertThat(driver.readIds(COMMANDS)).isEmpty();
        }
    }

    @Test
    void commandFromEarlierEpochGetsPlaceInCurrentEpoch() {
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            command(driver, "old", 0, 60);
            driver.pipe(driver.topics.rawCommands(), headers("new", 0, 0).with(HeaderName.SEQ, "2"), "k", "{}");
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = new RouterTestDriver(
                stores, new RouterTestDriver.InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES))) {
            driver.advanceAndMark(HOUR);

            assertThat(driver.read(COMMANDS))
                    .extracting(out -> out.text(HeaderName.SEQ))
                    .containsExactly("2:0");
        }
    }

    private static void command(RouterTestDriver driver, String id, int committed, int runAt) {
        driver.pipe(driver.topics.rawCommands(), headers(id, committed, runAt), "k", "{}");
    }

    private static Headers headers(String id, int committed, int runAt) {
        return RouterTestDriver.rawHeaders(id, "ship-order", "k", RecordKind.COMMAND).toBuilder()
                .put(
                        HeaderName.CE_TIME,
                        RouterTestDriver.START.plusSeconds(committed).toString())
                .put(
                        HeaderName.NOT_BEFORE,
                        RouterTestDriver.START.plusSeconds(runAt).toEpochMilli())
                .build();
    }
}
