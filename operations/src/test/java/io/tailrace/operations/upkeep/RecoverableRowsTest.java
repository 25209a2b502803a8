package io.tailrace.operations.upkeep;

import static io.tailrace.operations.Tables.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.Tables;
import io.tailrace.operations.upkeep.EngineRead.Mark;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Clean-up keeps the events that a recovery may need. */
@RealParts
class RecoverableRowsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Waiting WAITING = Waiting.unless(new CountDownLatch(1));

    @Test
    void theAgeOfAnEventCountsFromItsInsert(Stack stack) throws Exception {
        Tables tables = Tables.on(stack);
        tables.event(1, "8 days");
        tables.event(2, "0 days");
        stack.execute(
                "UPDATE tailrace.outbox SET occurred_at = CASE id WHEN '%s' THEN timestamptz 'infinity' ELSE '2000-01-01' END"
                        .formatted(id(1)));
        try (Connection upkeep = stack.connect();
                Tables.Reading engine = tables.reading()) {
            // An open transaction in another database delays the mark.
            await().atMost(PATIENCE).untilAsserted(() -> {
                Mark read = new EngineRead(tables.config.slot())
                        .all(upkeep, PATIENCE, WAITING)
                        .orElseThrow();
                DoneRows.ofEvents(TableNames.DEFAULT).delete(upkeep, Duration.ofDays(7), read, Set.of(), WAITING);
                assertThat(tables.rows()).containsExactly(2);
            });
        }
    }

    @Test
    void aSlotThatARecoveryCreatesConfirmsNothing(Stack stack) throws Exception {
        Tables tables = Tables.on(stack);
        String slot = tables.config.slot();
        stack.execute("SELECT pg_drop_replication_slot('" + slot + "')");
        AtomicBoolean created = new AtomicBoolean();
        Waiting recovering = time -> {
            if (created.getAndSet(true)) {
                return false;
            }
            assertThatCode(() -> stack.execute("SELECT pg_create_logical_replication_slot('" + slot + "', 'pgoutput')"))
                    .doesNotThrowAnyException();
            return true;
        };
        try (Connection upkeep = stack.connect()) {
            assertThat(new EngineRead(slot).allConfirmedTwice(upkeep, PATIENCE, recovering))
                    .isEmpty();
        }
    }
}
