package io.tailrace.operations.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.testkit.ReadCounts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@RealParts
class TablesTest {

    /** The outbox has no statistics, as after a restore. A small one is also scanned once for ids of another time. */
    @ParameterizedTest
    @ValueSource(ints = {5_000, 50_000})
    void readsEachRowAtMostTwice(int events, Stack stack) throws SQLException {
        TailraceConfig config = TableFixture.on(stack).config;
        long since = System.currentTimeMillis() - 1_000;
        stack.execute("ALTER TABLE tailrace.outbox DISABLE TRIGGER ALL", """
                INSERT INTO tailrace.outbox (id, event_name)
                SELECT ('%012x70008000' || lpad(n::text, 12, '0'))::uuid, 'a.thing' FROM generate_series(1, %s) n""".formatted(since + 1, events));
        AtomicInteger found = new AtomicInteger();

        long reads = ReadCounts.during(stack, "tailrace.outbox", () -> {
            try (Connection connection = stack.connect();
                    VerifyRound round = VerifyRound.last(since, Long.MAX_VALUE, Set.of(), false)) {
                new Tables(connection, config, new Progress(_ -> {}, new WorkThrottle(Duration.ZERO), new StopSignal()))
                        .readInserted(
                                Topics.EVENTS, round, System.currentTimeMillis(), 0, _ -> found.incrementAndGet());
            }
        });

        assertThat(found).hasValue(events);
        assertThat(reads).isBetween((long) events, 2L * events + 100);
    }
}
