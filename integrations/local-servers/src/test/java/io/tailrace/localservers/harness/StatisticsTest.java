package io.tailrace.localservers.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StatisticsTest {

    @Test
    void medianOfOddCountIsMiddleValue() {
        assertThat(Statistics.median(List.of(3.0, 100.0, 1.0))).hasValue(3.0);
        assertThat(Statistics.median(List.of(7.0))).hasValue(7.0);
    }

    @Test
    void medianOfEvenCountIsMeanOfMiddleValues() {
        assertThat(Statistics.median(List.of(4.0, 1.0, 2.0, 100.0))).hasValue(3.0);
    }

    @Test
    void medianOfEmptyListIsEmpty() {
        assertThat(Statistics.median(List.of())).isEmpty();
    }

    @Test
    void quantileUsesNearestRank() {
        long[] oneToHundred = LongStream.rangeClosed(1, 100).map(n -> 101 - n).toArray();
        assertThat(Statistics.quantile(oneToHundred, 0.50)).isEqualTo(50);
        assertThat(Statistics.quantile(oneToHundred, 0.99)).isEqualTo(99);
        assertThat(Statistics.quantile(oneToHundred, 1.0)).isEqualTo(100);
        assertThat(Statistics.quantile(new long[] {5}, 0.99)).isEqualTo(5);
        // With 50 values, the 99th percentile is the maximum.
        assertThat(Statistics.quantile(LongStream.rangeClosed(1, 50).toArray(), 0.99))
                .isEqualTo(50);
    }

    @Test
    void quantileRejectsEmptyInput() {
        assertThatIllegalArgumentException().isThrownBy(() -> Statistics.quantile(new long[0], 0.5));
    }
}
