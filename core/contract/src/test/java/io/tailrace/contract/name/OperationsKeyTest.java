package io.tailrace.contract.name;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OperationsKeyTest {

    /**
     * Topics hold these texts, so none may change. Before you add a kind to the first list, ask what bounds its entries:
     * every running part keeps them in its heap for good.
     */
    @Test
    void eachKindIsBoundedOrNot() {
        assertThat(Stream.of(OperationsKey.values()).filter(OperationsKey::isBounded))
                .extracting(OperationsKey::prefix)
                .containsExactlyInAnyOrder(
                        "begun/",
                        "copy/",
                        "destination/",
                        "enrollment/",
                        "generation/",
                        "growth/",
                        "horizon/",
                        "move/",
                        "moved-to",
                        "offsets/",
                        "partition-count",
                        "partition-count/",
                        "partitions/",
                        "pattern/",
                        "patterns/",
                        "reconciled/",
                        "renamed/",
                        "rules/",
                        "schema/",
                        "subscription/",
                        "topic-risks/",
                        "verify/");
        assertThat(Stream.of(OperationsKey.values()).filter(kind -> !kind.isBounded()))
                .extracting(OperationsKey::prefix)
                .containsExactlyInAnyOrder(
                        "accepted/",
                        "cleared/",
                        "engine-recover/",
                        "forgotten/",
                        "log/",
                        "replay/",
                        "requeue/",
                        "skipped/");
    }

    @Test
    void findsTheKindOfAKey() {
        assertThat(OperationsKey.of("requeue/commands/id/request")).contains(OperationsKey.REQUEUED);
        assertThat(OperationsKey.of("partition-count")).contains(OperationsKey.PARTITION_COUNT);
        assertThat(OperationsKey.of("partition-count/db/1")).contains(OperationsKey.EARLIER_PARTITION_COUNT);
        assertThat(OperationsKey.of("verify/db/accepted/id/events")).contains(OperationsKey.ACCEPTED);
        assertThat(OperationsKey.of("verify/accepted/cursor")).contains(OperationsKey.VERIFY);
        assertThat(OperationsKey.of("future/any")).isEmpty();
        assertThat(OperationsKey.of("")).isEmpty();
    }
}
