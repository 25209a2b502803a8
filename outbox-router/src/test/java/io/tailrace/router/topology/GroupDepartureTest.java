package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class GroupDepartureTest {

    private final AtomicBoolean stopping = new AtomicBoolean();
    private final AtomicInteger leaves = new AtomicInteger();
    private final GroupDeparture departure = new GroupDeparture(stopping::get, leaves::incrementAndGet);

    @Test
    void leavesOnceAtTheFirstTaskThatAStopCloses() {
        departure.poll(() -> "records");
        GroupDeparture.onTaskClosing();
        assertThat(leaves).hasValue(0);

        stopping.set(true);
        GroupDeparture.onTaskClosing();
        GroupDeparture.onTaskClosing();

        assertThat(leaves).hasValue(1);
        assertThat(departure.hasLeft()).isTrue();
    }

    @Test
    void staysWhenARebalanceClosesATaskDuringAStop() {
        stopping.set(true);

        departure.poll(() -> {
            GroupDeparture.onTaskClosing();
            return "records";
        });

        assertThat(leaves).hasValue(0);
        assertThat(departure.hasLeft()).isFalse();
    }
}
