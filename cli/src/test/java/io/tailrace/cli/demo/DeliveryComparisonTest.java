package io.tailrace.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.demo.DemoTopicObserver.ObservedRecord;
import io.tailrace.cli.demo.ShopDatabase.Effect;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that the demo's verification detects each kind of delivery error. */
class DeliveryComparisonTest {

    private static final UUID A = new UUID(0, 1);
    private static final UUID B = new UUID(0, 2);
    private static final UUID C = new UUID(0, 3);

    @Test
    void detectsMissingDuplicatedAndUnexpectedIds() {
        assertThat(DeliveryComparison.of(Set.of(A, B), List.of(text(B), text(A))))
                .isEqualTo(new DeliveryComparison(2, 2, Set.of(), List.of(), Set.of()));
        DeliveryComparison mismatch = DeliveryComparison.of(Set.of(A, B), List.of(text(A), text(C), text(A)));
        assertThat(mismatch.missing()).containsExactly(text(B));
        assertThat(mismatch.duplicated()).containsExactly(text(A));
        assertThat(mismatch.unexpected()).containsExactly(text(C));
    }

    @Test
    void detectsReorderedEventsAndPartitionChanges() {
        assertThat(DeliveryComparison.eventsOutOfOrder(
                        List.of(observed("t", 0, "k", 1), observed("u", 1, "k", 1), observed("t", 0, "k", 3))))
                .isEmpty();
        assertThat(DeliveryComparison.eventsOutOfOrder(
                        List.of(observed("t", 0, "k", 2), observed("t", 0, "l", 1), observed("t", 0, "k", 1))))
                .hasSize(1);
        assertThat(DeliveryComparison.eventsOutOfOrder(List.of(observed("t", 0, "k", 1), observed("t", 1, "k", 2))))
                .hasSize(1);
        assertThat(DeliveryComparison.eventsOutOfOrder(List.of(observed("t", 0, "k", 1), observed("t", 0, "k", 1))))
                .hasSize(1);
    }

    @Test
    void detectsReorderedEffectsPerCustomer() {
        assertThat(DeliveryComparison.effectsOutOfOrder(List.of(effect("k", 1), effect("l", 1), effect("k", 2)), "c"))
                .isEmpty();
        assertThat(DeliveryComparison.effectsOutOfOrder(List.of(effect("k", 2), effect("k", 1)), "c"))
                .hasSize(1);
        assertThat(DeliveryComparison.effectsOutOfOrder(List.of(effect("k", 2), effect("k", 1)), "other"))
                .isEmpty();
    }

    @Test
    void detectsAnOvertakenEffect() {
        Effect booking = new Effect(B, "book", "k", 2);
        assertThat(DeliveryComparison.overtaken(
                        List.of(effect("k", 2), effect("l", 3), booking, effect("k", 3)), "book"))
                .isEmpty();
        assertThat(DeliveryComparison.overtaken(List.of(effect("k", 3), booking), "book"))
                .hasSize(1);
    }

    private static String text(UUID id) {
        return id.toString();
    }

    private static Effect effect(String customer, int n) {
        return new Effect(A, "c", customer, n);
    }

    private static ObservedRecord observed(String topic, int partition, String key, int n) {
        return new ObservedRecord(topic, partition, 0, key, "id", n, false, Map.of());
    }
}
