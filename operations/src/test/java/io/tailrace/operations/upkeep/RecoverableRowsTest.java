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
import java.sql.ResultSet;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests that a purge keeps the events that a recovery may need. */
@RealParts
class RecoverableRowsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Waiting WAITING = Waiting.unless(new CountDownLatch(1));

    @Test
    void eventAgeCountsFromInsertTime(Stack stack) throws Exception {
        Tables tables = Tables.on(stack);
        String insert = "INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES ('%s', 'a.b', '%s')";
        stack.execute(
                insert.formatted(id(1), "infinity"),
                "UPDATE tailrace.dated_event SET inserted_at = now() - interval '8 days'",
                insert.formatted(id(2), "2000-01-01"));
        try (Connection upkeep = stack.connect();
                Tables.Reading engine = tables.reading()) {
            // An open transaction in another database holds back the snapshot's xmin.
            await().atMost(PATIENCE).untilAsserted(() -> {
                Mark read = new EngineRead(tables.config.slot())
                        .all(upkeep, PATIENCE, WAITING)
                        .orElseThrow();
                DoneRows.ofEvents(TableNames.DEFAULT).delete(upkeep, Duration.ofDays(7), read, Set.of(), WAITING);
                assertThat(tables.rows()).containsExactly(2);
            });
            DoneRows.deleteInsertTimes(upkeep, TableNames.DEFAULT, WAITING);
            try (ResultSet left = upkeep.createStatement()
                    .executeQuery("SELECT string_agg(id::text, ',') FROM tailrace.dated_event")) {
                left.next();
                assertThat(left.getString(1)).isEqualTo(id(2).toString());
            }
        }
    }

    @Test
    void slotCreatedDuringWaitDoesNotCountAsConfirmation(Stack stack) throws Exception {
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
