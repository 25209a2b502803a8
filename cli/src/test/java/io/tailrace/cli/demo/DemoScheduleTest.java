package io.tailrace.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.demo.ShopDatabase.Effect;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DemoScheduleTest {

    @Test
    void countsMissingAndDoubledOccurrences() {
        List<Effect> effects = Stream.of(8, 7, 11, 8)
                .map(number -> new Effect(UUID.randomUUID(), "reports.sales", "", number))
                .toList();

        assertThat(DemoSchedule.count(effects)).isEqualTo(new DemoSchedule.Runs(4, 2, 1));
    }
}
