package io.tailrace.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DemoStoryTest {

    @Test
    void saysOnceOnlyIfEachRowArrivedOnce() {
        UUID first = UUID.randomUUID();
        UUID second = UUID.randomUUID();
        var right = DeliveryComparison.of(Set.of(first, second), List.of(first.toString(), second.toString()));
        var wrong = DeliveryComparison.of(Set.of(first, second), List.of(first.toString(), first.toString()));
        var results = new DemoSummary.ObservedResults(
                1_200, 60, right, wrong, new DemoSchedule.Runs(3, 0, 0), 10, List.of(), 24, 2, 40, 0);

        assertThat(results.story(new DemoShop.TransactionCounts(1_200, 100, 120), 2))
                .contains(
                        "committed 1,200 orders",
                        "All 2 committed events reached their topics once.",
                        "2 rows became dead letters, and 40 later rows of their keys waited.",
                        "Of 2 committed commands, 1 went missing and 1 came twice");
    }
}
