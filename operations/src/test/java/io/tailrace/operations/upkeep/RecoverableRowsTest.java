package io.tailrace.operations.upkeep;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.operations.progress.EngineProgress.ReadHorizon;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests that a purge keeps the events that a recovery may need. */
@RealParts
class RecoverableRowsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final StopSignal NO_STOP = new StopSignal();

    @Test
    void eventAgeCountsFromInsertTime(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        String insert = "INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES ('%s', 'a.b', '%s')";
        stack.execute(
                insert.formatted(id(1), "infinity"),
                "UPDATE tailrace.dated_event SET inserted_at = now() - interval '8 days'",
                insert.formatted(id(2), "2000-01-01"));
        try (Connection upkeep = stack.connect();
                TableFixture.SlotAdvancer engine = tables.startAdvancer()) {
            // An open transaction in another database holds back the snapshot's xmin.
            await().atMost(TIMEOUT).untilAsserted(() -> {
                ReadHorizon read = new EngineProgress(tables.config)
                        .awaitConfirmed(upkeep, TIMEOUT, NO_STOP)
                        .orElseThrow();
                RowPurger.ofEvents(TableNames.DEFAULT).delete(upkeep, Duration.ofDays(7), read, Set.of(), NO_STOP);
                assertThat(tables.rows()).containsExactly(2);
            });
            RowPurger.deleteInsertTimes(upkeep, TableNames.DEFAULT, NO_STOP);
            try (ResultSet left = upkeep.createStatement()
                    .executeQuery("SELECT string_agg(id::text, ',') FROM tailrace.dated_event")) {
                left.next();
                assertThat(left.getString(1)).isEqualTo(id(2).toString());
            }
        }
    }

    @Test
    void keepsEventsThatASubscriptionHasYetToHandle(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        tables.insertEvent(1, "8 days");
        tables.insertInbox("billing", 1, "k", 7, "NULL", 0);
        tables.insertEvent(2, "8 days");
        tables.insertCompletedInbox(2, "1 day");
        RowPurger events = RowPurger.ofEvents(TableNames.DEFAULT);
        try (Connection upkeep = stack.connect();
                TableFixture.SlotAdvancer engine = tables.startAdvancer()) {
            await().atMost(TIMEOUT).until(() -> {
                ReadHorizon read = new EngineProgress(tables.config)
                        .awaitConfirmed(upkeep, TIMEOUT, NO_STOP)
                        .orElseThrow();
                return events.delete(upkeep, Duration.ofDays(7), read, Set.of(), NO_STOP) > 0;
            });
        }
        assertThat(tables.query("SELECT string_agg(id::text, ',') FROM tailrace.outbox"))
                .isEqualTo(id(1));
    }

    @Test
    void keepsUnfinishedEventsOfSubscriptionsThatOnlyAnotherProcessKnows(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        for (int n = 1; n <= 3; n++) {
            tables.insertEvent(n, "8 days");
        }
        tables.insertInbox("billing", 1, "k", 7, "NULL", 0);
        tables.insertDeadInbox("shipping", 2, "1 day");
        tables.insertCompletedInbox(3, "1 day");
        RowPurger events = RowPurger.ofEvents(TableNames.DEFAULT);
        try (Connection upkeep = stack.connect();
                TableFixture.SlotAdvancer ignored = tables.startAdvancer()) {
            await().atMost(TIMEOUT).until(() -> {
                ReadHorizon read = new EngineProgress(tables.config)
                        .awaitConfirmed(upkeep, TIMEOUT, NO_STOP)
                        .orElseThrow();
                return events.delete(upkeep, Duration.ofDays(7), read, Set.of(), NO_STOP) > 0;
            });
        }
        assertThat(tables.query("SELECT string_agg(id::text, ',' ORDER BY id) FROM tailrace.outbox"))
                .isEqualTo(id(1) + "," + id(2));
    }

    @Test
    void slotCreatedDuringWaitDoesNotCountAsConfirmation(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        String slot = tables.config.slot();
        stack.execute("SELECT pg_drop_replication_slot('" + slot + "')");
        AtomicBoolean created = new AtomicBoolean();
        StopSignal recovering = new StopSignal() {
            @Override
            public boolean sleep(Duration time) {
                if (created.getAndSet(true)) {
                    return false;
                }
                assertThatCode(() ->
                                stack.execute("SELECT pg_create_logical_replication_slot('" + slot + "', 'pgoutput')"))
                        .doesNotThrowAnyException();
                return true;
            }
        };
        try (Connection upkeep = stack.connect()) {
            assertThat(new EngineProgress(tables.config).awaitConfirmedTwice(upkeep, TIMEOUT, recovering))
                    .isEmpty();
        }
    }
}
