package io.tailrace.executor.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.BrokerFiles;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a fault of one row or partition is named, and that the receiver goes on with the others. */
@RealParts
class ReceiverFaultsTest {

    @Test
    @Tag("long")
    void damagedRecordsAndRefusedRowsHoldOnlyTheirPartitions(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 4);
            stack.execute("CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql"
                    + " AS $$BEGIN RAISE 'banned' USING ERRCODE = 'insufficient_privilege'; END$$");
            stack.execute("CREATE TRIGGER refuse BEFORE INSERT ON tailrace.outbox FOR EACH ROW"
                    + " WHEN (NEW.payload::text = '2') EXECUTE FUNCTION refuse()");
            for (int partition = 0; partition < 4; partition++) {
                billing.send("orders", partition, partition + 1);
            }
            billing.send("orders", 1, 5);
            // Kafka's client names the partition of a wrong checksum, but not that of a wrong format version.
            BrokerFiles.flipByte(stack, "orders", 2, 17);
            BrokerFiles.flipByte(stack, "orders", 3, 16);

            billing.start();

            billing.awaitStored(1);
            billing.awaitQuery(
                    "SELECT partition || ' ' || substring(waiting FROM 'banned|a trigger|cannot be read') FROM tailrace.inbound_position"
                            + " WHERE waiting IS NOT NULL ORDER BY partition",
                    "1 a trigger",
                    "2 cannot be read",
                    "3 cannot be read");
            stack.execute("DROP TRIGGER refuse ON tailrace.outbox");
            BrokerFiles.flipByte(stack, "orders", 2, 17);
            BrokerFiles.flipByte(stack, "orders", 3, 16);
            billing.awaitQuery(
                    "SELECT next_offset FROM tailrace.inbound_position ORDER BY partition", "1", "2", "1", "1");
            assertThat(billing.query("SELECT payload FROM tailrace.outbox ORDER BY occurred_at, ctid"))
                    .containsExactlyInAnyOrder("1", "2", "3", "4", "5")
                    .containsSubsequence("2", "5");
        }
    }

    @Test
    void aRowThatADeferredConstraintRefusesBecomesUnreadable(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            stack.execute(
                    "CREATE TABLE tenant (id text PRIMARY KEY)",
                    "ALTER TABLE tailrace.outbox ADD FOREIGN KEY (tenant_id) REFERENCES tenant INITIALLY DEFERRED");
            billing.send("orders", 0, 1);
            billing.send("orders", 0, -1, "ce_tenantid=unknown");
            billing.send("orders", 0, 2);

            billing.start();

            billing.awaitStored(1, 2);
            billing.awaitCount("unreadable", 1);
        }
    }

    @Test
    @Tag("long")
    void aPartitionWithoutALeaderWaitsAlone(Stack stack) throws Exception {
        try (EmbeddedBroker first = EmbeddedBroker.builder().start();
                Admin admin = Admin.create(Map.of("bootstrap.servers", first.bootstrapServers()))) {
            // The group's coordinator is placed before the second broker exists.
            admin.listConsumerGroupOffsets("any").all().get();
            Map<String, ?> kafka = Map.of("kafka", Map.of("bootstrap-servers", first.bootstrapServers()));
            try (EmbeddedBroker second = EmbeddedBroker.builder().joining(first).start();
                    ReceiverFixture billing = new ReceiverFixture(stack, kafka, "orders")) {
                admin.createTopics(List.of(new NewTopic(billing.topic("orders"), Map.of(0, List.of(1), 1, List.of(2)))))
                        .all()
                        .get();
                billing.send("orders", 1, 1);
                Receiver receiver = billing.start();
                billing.awaitStored(1);

                second.stop();
                billing.awaitWaiting(receiver, "partition 1 has no leader");
                billing.send("orders", 0, 2);
                billing.awaitStored(1, 2);

                second.start();
                billing.send("orders", 1, 3);
                billing.awaitStored(1, 2, 3);
                billing.await(() -> assertThat(receiver.detail()).isEmpty());
            }
        }
    }
}
