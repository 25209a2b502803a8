package io.tailrace.router.lane;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WorkBudgetTest {

    @Test
    void grantsALanesTimerAndItsFirstRowHoweverLateItIs() {
        AtomicLong now = new AtomicLong();
        WorkBudget budget = new WorkBudget(1_000, 1, now::get);
        now.set(100);

        assertThat(List.of(budget.tryAcquire(), budget.tryAcquire(), budget.tryAcquire()))
                .containsExactly(true, true, false);
    }
}
