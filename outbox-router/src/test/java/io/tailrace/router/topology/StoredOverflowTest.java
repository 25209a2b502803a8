package io.tailrace.router.topology;

import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.topology.RouterTestDriver.InstanceSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests the stored rows that release 0.8 has marked to become dead letters, because their lane was too long. */
class StoredOverflowTest {

    private static final InstanceSettings INSTANCE = new InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES);

    @Test
    void markedEventBecomesADeadLetter() {
        try (RouterTestDriver driver = withMarkedRow(before -> {
            before.destinations.put(
                    "shop.events.sales", DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            before.sendEvent("head", "sales.placed", "k");
        })) {
            assertThat(driver.read("shop.events.dlq"))
                    .extracting(letter -> letter.id() + " " + letter.text(REASON))
                    .containsExactly("head lane-overflow");
            assertThat(driver.read("shop.events.sales")).isEmpty();
        }
    }

    @Test
    void markedCommandIsGivenUpThroughAnExecutor() {
        try (RouterTestDriver driver = withMarkedRow(
                before -> before.reply(RecordKind.FAILED, "head", "k", 1, "1:1", Map.of(WAIT, "1000", ATTEMPT, "1")))) {
            assertThat(driver.read("shop.commands.redelivery"))
                    .extracting(row -> row.id() + " " + row.text(KIND) + " " + row.text(REASON))
                    .containsExactly("head bury lane-overflow");
        }
    }

    private static RouterTestDriver withMarkedRow(Consumer<RouterTestDriver> makeRowWait) {
        PreloadedStores stores;
        try (RouterTestDriver before = new RouterTestDriver(new PreloadedStores(), INSTANCE)) {
            makeRowWait.accept(before);
            stores = before.copyStores();
        }
        stores.entriesOf(RouterTopology.WAITING_STORE).replaceAll((_, stored) -> marked(stored));
        RouterTestDriver driver = new RouterTestDriver(stores, INSTANCE);
        driver.advance(Duration.ofMinutes(5));
        return driver;
    }

    private static byte[] marked(byte[] stored) {
        StoredRow row = StoredRow.read(new ByteReader(Bytes.of(stored)));
        return new StoredRow(row.prefix(), row.revision(), 0, row.attempts(), 0, Reason.LANE_OVERFLOW, row.record(), 0)
                .toBytes()
                .array();
    }
}
