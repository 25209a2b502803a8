package io.tailrace.proof.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.cluster.ClusterLoad.Written;
import io.tailrace.proof.delivery.DeliveryFindings;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterCheckerTest {

    private static final List<Written> WRITTEN =
            List.of(new Written("a1", "a", 0), new Written("b1", "b", 0), new Written("a2", "a", 0));

    @Test
    void keysMayOvertakeEachOther() {
        assertThat(compare("b1", "a1", "a2").isClean()).isTrue();
    }

    @Test
    void countsMissingDoubledAndReorderedRows() {
        assertThat(compare("a1", "a2").missing()).isEqualTo(1);
        assertThat(compare("a1", "b1", "a2", "b1").duplicated()).isEqualTo(1);
        assertThat(compare("a2", "b1", "a1").orderViolations()).isEqualTo(1);
    }

    private static DeliveryFindings compare(String... arrivals) {
        return ClusterChecker.compare("event", WRITTEN, List.of(arrivals));
    }
}
