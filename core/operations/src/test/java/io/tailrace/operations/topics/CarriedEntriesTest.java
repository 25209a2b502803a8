package io.tailrace.operations.topics;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.OperationsKey;
import java.util.List;
import org.junit.jupiter.api.Test;

class CarriedEntriesTest {

    /** An unknown kind would refuse every move of a namespace that has it. */
    @Test
    void knowsEachSharedKindOfEntry() {
        assertThat(OperationsKey.values()).allMatch(kind -> CarriedEntries.isKnown(kind.prefix("any")));
        assertThat(CarriedEntries.isKnown("future/any")).isFalse();
    }

    @Test
    void carriesEarlierCountsAndDecisionsButNoPresentState() {
        assertThat(List.of(
                        "partition-count/shop/db/1", "verify/db/accepted/id/events", "verify/db/repaired/time/table"))
                .allMatch(CarriedEntries::isCarried);
        assertThat(List.of("partition-count", "verify/db/cursor", "horizon/db", "offsets/group/offsets"))
                .noneMatch(CarriedEntries::isCarried);
    }
}
