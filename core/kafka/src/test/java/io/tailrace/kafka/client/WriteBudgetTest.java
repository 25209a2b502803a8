package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.kafka.client.Throttling.Traffic;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.stats.Rate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WriteBudgetTest {

    private static final ProducerRecord<byte[], byte[]> RECORD = new ProducerRecord<>("any", new byte[10_000]);

    private static final long UNLIMITED = 1L << 40;

    private long nanos;
    private boolean areWritesSlow;
    private final WriteBudget budget = new WriteBudget(() -> nanos, () -> areWritesSlow);

    @Test
    void steadyWriterIsNotLimitedAfterItsFirstCommits() {
        int limited = 0;
        for (int commit = 0; commit < 100; commit++) {
            // 40 MB a second, with a commit every 500 ms.
            for (int i = 0; i < 2_000; i++) {
                if (budget.isUsedUp()) {
                    budget.onAcknowledged();
                    limited++;
                }
                budget.add(RECORD);
                nanos += 250_000;
            }
            budget.onAcknowledged();
        }
        assertThat(limited).isBetween(1, 30);
    }

    @Test
    void burstTakesFewCommitsAfterEachRest() {
        for (int burst = 0; burst < 2; burst++) {
            assertThat(budget.remainingBytes()).isEqualTo(WriteBudget.MIN_BYTES);
            assertThat(commitsFor(8 << 20)).isEqualTo(6);
            nanos += Duration.ofMinutes(1).toNanos();
        }
        areWritesSlow = true;
        assertThat(commitsFor(8 << 20)).isGreaterThan(12);
    }

    /** The manual asks for at least 50 kB a second. A larger quota behaves like one of these, after more steps. */
    @ParameterizedTest
    @EnumSource
    void noQuotaMakesATransactionOutlastItsTimeout(Writer writer) {
        for (long quota = 50_000; quota < 500_000; quota += quota / 6) {
            for (int requestBytes : new int[] {64 << 10, 1 << 20}) {
                for (boolean commitWaits : new boolean[] {true, false}) {
                    Duration longest =
                            new Simulation(writer, quota, UNLIMITED, requestBytes, commitWaits).longestTransaction();
                    assertThat(longest)
                            .as("quota of %d, requests of %d", quota, requestBytes)
                            .isLessThan(Duration.ofSeconds(writer.timeoutSeconds - 4));
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void slowLinkKeepsTransactionsShort(Writer writer) {
        for (long link = 50_000; link < 1_000_000; link += link / 2) {
            assertThat(new Simulation(writer, UNLIMITED, link, 128 << 10, true).longestTransaction())
                    .as("link of %d", link)
                    .isLessThan(Duration.ofSeconds(6));
        }
    }

    @Test
    void latencyAloneDoesNotKeepItSmall() {
        for (int commit = 0; commit < 25; commit++) {
            fill();
            acknowledgeAfter(Duration.ofSeconds(2));
        }
        assertThat(budget.remainingBytes()).isGreaterThan(16 << 20);
    }

    @Test
    void followsASlowLinkAndForgetsAfterAPause() {
        for (int commit = 0; commit < 20; commit++) {
            fill();
            acknowledgeAfter(Duration.ofMillis(10));
        }
        long bytesPerSecond = 500_000;
        assertThat(budget.remainingBytes()).isGreaterThan(10 * bytesPerSecond);

        for (int commit = 0; commit < 20; commit++) {
            acknowledgeAfter(Duration.ofMillis(1_000 * fill() / bytesPerSecond));
            assertThat(budget.remainingBytes()).isGreaterThan(bytesPerSecond);
        }
        assertThat(budget.remainingBytes()).isLessThan(4 * bytesPerSecond);

        nanos += Duration.ofMinutes(1).toNanos();
        assertThat(budget.remainingBytes()).isEqualTo(WriteBudget.MIN_BYTES);
    }

    private int commitsFor(long bytes) {
        int commits = 0;
        for (long sent = 0; sent < bytes; commits++) {
            sent += fill();
            acknowledgeAfter(Duration.ofMillis(300));
        }
        return commits;
    }

    private long fill() {
        long bytes = 0;
        while (!budget.isUsedUp()) {
            budget.add(RECORD);
            bytes += RECORD.value().length;
        }
        return bytes;
    }

    private void acknowledgeAfter(Duration time) {
        nanos += time.toNanos();
        budget.onAcknowledged();
    }

    /** The users of a budget, with the shortest of their timeouts. */
    enum Writer {
        /** Learns of a delay from its producer's metrics. */
        ENGINE_OR_ROUTER(25),
        /** Sees only how long its commits take. */
        ENGINE_IN_CONNECT(60),
        /** Does not double: a replay, a move and the like. */
        OPERATION(30);

        private final int timeoutSeconds;

        Writer(int timeoutSeconds) {
            this.timeoutSeconds = timeoutSeconds;
        }
    }

    /** A writer with bursts and rests, and a broker that measures it with Kafka's own {@link Rate} and defaults. */
    private static final class Simulation {

        private static final long LATENCY_MILLIS = 5;

        private final MetricConfig window = new MetricConfig().samples(11).timeWindow(1, TimeUnit.SECONDS);
        private final Rate rate = new Rate();
        private final Throttling throttling = new Throttling("writer", this::nanos);
        private final Writer writer;
        private final WriteBudget budget;
        private final long quota;
        private final long link;
        private final int requestBytes;
        private final boolean commitWaits;
        private long millis;
        private long mutedUntilMillis;

        /**
         * @param quota in bytes a second, like {@code link}
         * @param commitWaits whether the throttling broker is also the transaction's coordinator
         */
        Simulation(Writer writer, long quota, long link, int requestBytes, boolean commitWaits) {
            this.writer = writer;
            this.budget = writer == Writer.OPERATION
                    ? new WriteBudget(this::nanos)
                    : new WriteBudget(this::nanos, throttling::areWritesSlow);
            this.quota = quota;
            this.link = link;
            this.requestBytes = requestBytes;
            this.commitWaits = commitWaits;
        }

        Duration longestTransaction() {
            long longest = 0;
            for (int restSeconds : new int[] {0, 3, 11}) {
                // The rest can fall into any step of the doubling.
                for (int before = 1; before <= 7; before += 2) {
                    millis += 120_000;
                    for (int i = 0; i < before + 10; i++) {
                        millis += i == before ? restSeconds * 1_000L : 0;
                        longest = Math.max(longest, transact());
                    }
                }
            }
            return Duration.ofMillis(longest);
        }

        private long transact() {
            long startMillis = millis;
            long bytes = 0;
            for (long room = budget.remainingBytes(); bytes < room; bytes += RECORD.value().length) {
                budget.add(RECORD);
            }
            for (; bytes > 0; bytes -= requestBytes) {
                produce(Math.min(bytes, requestBytes));
            }
            millis = (commitWaits ? Math.max(millis, mutedUntilMillis) : millis) + LATENCY_MILLIS;
            budget.onAcknowledged();
            throttling.onCommit(TimeUnit.MILLISECONDS.toNanos(millis - startMillis));
            return millis - startMillis;
        }

        /** A broker answers at once, and then ignores the connection until the rate would be back at the quota. */
        private void produce(long bytes) {
            millis = Math.max(millis, mutedUntilMillis) + 1_000 * bytes / link;
            rate.record(window, (double) bytes, millis);
            long delay = Math.round((rate.measure(window, millis) - quota) / quota * rate.windowSize(window, millis));
            mutedUntilMillis = millis + delay;
            if (writer == Writer.ENGINE_OR_ROUTER) {
                throttling.report(Traffic.WRITES, (double) delay);
            }
        }

        private long nanos() {
            return TimeUnit.MILLISECONDS.toNanos(millis);
        }
    }
}
