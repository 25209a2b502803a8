package io.tailrace.router.topology;

import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.HALTS;
import static io.tailrace.contract.header.HeaderName.REASON;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.RecordKind;
import io.tailrace.router.topology.RouterTestDriver.InstanceSettings;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that any number of commands can wait behind one dead letter. */
@Tag("long")
class LongLaneTest {

    private static final String REDELIVERY = "shop.commands.redelivery";
    private static final List<String> IDS =
            IntStream.range(0, 105_000).mapToObj(Integer::toString).toList();

    @Test
    void noCommandBehindADeadLetterIsGivenUp() {
        try (RouterTestDriver driver = driver()) {
            driver.reply(RecordKind.DEAD, "dead", "k", 1, "1:1", Map.of(REASON, "rejected", HALTS, "true"));
            IDS.forEach(id -> driver.reply(RecordKind.BEHIND, id, "k", 1, "2:" + id, Map.of(BEHIND, "dead")));
            assertThat(driver.readIds(REDELIVERY)).isEmpty();

            driver.sendControl("skip", "dead", "k", 2, "1:1", null);
            assertThat(driver.readIds(REDELIVERY)).containsExactly("0");
        }
    }

    private static RouterTestDriver driver() {
        return new RouterTestDriver(new PreloadedStores(), new InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES));
    }
}
