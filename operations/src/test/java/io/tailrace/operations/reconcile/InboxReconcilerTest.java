package io.tailrace.operations.reconcile;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.RedeliveryWriter;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@RealParts
class InboxReconcilerTest {

    private static final SubscriptionConfig BILLING = new SubscriptionConfig("billing", List.of("a.*"));

    private static final String STATES = "SELECT string_agg(status, ' ' ORDER BY event_id) FROM tailrace.delivery";

    /** The rows are a rerun, a catch-up, a dead rerun, a rerun that Kafka still has, and an event that was not scrubbed. */
    @Test
    void endsTheRowsOfScrubbedEventsThatKafkaHasLost(Stack stack) throws SQLException {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config = tables.config.subscribing(List.of(BILLING));
        var _ = new DeadLetterFixture(config);
        for (int n = 1; n <= 5; n++) {
            tables.insertEvent(n, "1 hour");
            tables.insertInbox("billing", n, "k", n, "NULL", n);
        }
        stack.execute(
                "SELECT tailrace.declare_secret('event', 'a.*', 'card', true)",
                "UPDATE tailrace.outbox SET headers = '{\"tailrace-scrubbed\":\"true\"}' WHERE id <> '%s'"
                        .formatted(id(5)));
        tables.updateInbox(1, "rerun = 1");
        tables.updateInbox(3, "rerun = 1, status = 'DEAD', halts = true");
        tables.updateInbox(4, "rerun = 1");
        try (RedeliveryWriter writer = new RedeliveryWriter(config, "billing")) {
            writer.add(
                    new InboxRow(UUID.fromString(id(4)), "a.thing", "k", 0, 4, new Place(1, 4), 2, false),
                    Optional.of(new StoredEvent(Headers.empty().with(HeaderName.CE_ID, id(4)), Bytes.utf8("{}"))));
            writer.flush();
        }
        Reconciliation reconciliation = new Reconciliation(config, Clock.systemUTC());

        Reconciliation.Counts dry = reconciliation.run(BILLING, Optional.empty(), true);
        assertThat(tables.query(STATES)).isEqualTo("PENDING PENDING DEAD PENDING PENDING");
        Reconciliation.Counts counts = reconciliation.run(BILLING, Optional.empty(), false);

        assertThat(tables.query(STATES)).isEqualTo("COMPLETED CANCELLED COMPLETED PENDING PENDING");
        assertThat(tables.query("SELECT count(*) FROM tailrace.delivery WHERE halts"))
                .isEqualTo("0");
        assertThat(counts).isEqualTo(dry).isEqualTo(new Reconciliation.Counts("billing", 0, 0, 0, 0, 2, 3));
    }
}
