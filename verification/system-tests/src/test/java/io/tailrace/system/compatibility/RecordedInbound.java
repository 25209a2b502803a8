package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Creates the received events and the receiver's positions of a recorded installation, and checks them in a restored
 * one. The archive holds the senders' topics too. Not thread-safe.
 */
final class RecordedInbound {

    /** The SQL condition for an outbox row that was received. */
    static final String IS_RECEIVED = "headers->>'tailrace.received' IS NOT NULL";

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The key of a record that an operator has skipped. Only the stored position keeps it out. */
    private static final String SKIPPED = "in-skipped";
    /** The key of a dead event, a second that waits behind it, and a third that is not received yet. */
    private static final String STOPPED = "in-stopped";

    private static final String SWITCH = "accepted";

    /** Two events with one id, but different content. */
    private static final List<SentRecord> SHARING_AN_ID =
            List.of(SentRecord.withSharedId(1), SentRecord.withSharedId(2));

    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedInbound(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    /** Without retention, a seek reaches the recorded records, however old the archive is. */
    static PipelineSettings settings(PipelineSettings settings) {
        return settings.with("inbound.partner.topics", SentRecord.PARTNER)
                .with("inbound.warehouse.topics", SentRecord.WAREHOUSE)
                .with("inbound.warehouse.event-name", "shop.{eventType}")
                .with("retention.done", "0s")
                .with("retention.dead", "0s");
    }

    /** Must run before an executor starts. */
    void createTopics() {
        try (Admin admin = KafkaClients.admin(pipeline.config().kafka())) {
            AdminCalls.await(admin.createTopics(List.of(
                            new NewTopic(SentRecord.PARTNER, 2, (short) 1),
                            new NewTopic(SentRecord.WAREHOUSE, 1, (short) 1)))
                    .all());
        }
        send(List.of(SentRecord.numbered(SKIPPED, 1, "")));
        pipeline.run("subscriptions seek partner --to latest --by tester");
    }

    /** Adds the application's own constraint, which is not part of an archive. */
    void constrainOutbox() throws SQLException {
        pipeline.stack()
                .execute("ALTER TABLE tailrace.outbox ADD CHECK (ordering_key <> '" + SentRecord.REFUSED.key() + "')");
    }

    /** Needs all parts running. */
    void create() {
        send(SentRecord.WITH_ID);
        send(SHARING_AN_ID);
        send(List.of(
                SentRecord.PLAIN,
                SentRecord.NAMELESS,
                SentRecord.REFUSED,
                SentRecord.numbered(STOPPED, 1, ",\"rejectUnless\":\"" + SWITCH + "\""),
                SentRecord.numbered(STOPPED, 2, "")));
        awaitAllReceived();
        await("received events").atMost(TIMEOUT).untilAsserted(() -> {
            assertEachArrivedOnce();
            assertThat(app.effectsOf(SHARING_AN_ID.get(0).key())).containsExactly(1, 2);
            assertThat(pipeline.deadLetters().list(BillingHandler.BILLING, DeadLetterFilter.ALL))
                    .anyMatch(letter -> letter.orderingKey().equals(Optional.of(STOPPED)));
        });
    }

    /** Must run after the last executor has stopped. */
    void sendUnreadRecord() {
        send(List.of(SentRecord.numbered(STOPPED, 3, "")));
    }

    void assertReadingContinuesAtStoredPositions() throws SQLException {
        awaitAllReceived();
        assertThat(receivedRows()).as("received rows").noneMatch(row -> row.startsWith(SKIPPED));
        assertThat(app.effectsOf(STOPPED)).isEmpty();
        app.switchOn(SWITCH);
        pipeline.run("dlq replay --channel billing --key " + STOPPED);
        await("the received events of the stopped key")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(STOPPED)).containsExactly(1, 2, 3));
    }

    /** @param hasDigests whether the release has stored each record's digest, as all since 0.5.0 do */
    void assertRepeatsMatchStoredIds(boolean hasDigests) throws SQLException {
        List<String> stored = receivedRows();
        repeatRecords();
        assertThat(receivedRows()).as("rows after the repeats").containsExactlyElementsOf(stored);

        if (hasDigests) {
            // The receiver remembers that this id identifies nothing, so even an equal record is no repeat.
            SentRecord last = SHARING_AN_ID.get(1);
            send(List.of(last));
            await("a third event with the shared id")
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(app.effectsOf(last.key())).containsExactly(1, 2, 2));
        } else {
            // The inbox can outlast the outbox, and knows an event by its id alone.
            pipeline.stack()
                    .execute("DELETE FROM tailrace.outbox WHERE %s AND ordering_key <> '%s'"
                            .formatted(IS_RECEIVED, STOPPED));
            repeatRecords();
            assertThat(receivedRows()).as("rows that were stored again").containsExactlyElementsOf(stored);
        }

        send(SentRecord.WITH_ID.stream()
                .map(sent -> SentRecord.numbered(sent.key(), 2, ""))
                .toList());
        await("an event behind each repeat").atMost(TIMEOUT).untilAsserted(() -> {
            for (SentRecord sent : SentRecord.WITH_ID) {
                assertThat(app.effectsOf(sent.key())).as(sent.key()).containsExactly(1, 2);
            }
        });
        assertRecordsWithoutEventIdArrivedOnce();
    }

    /** A record with an id is sent again, to a new offset. One without can only be read again. */
    private void repeatRecords() {
        send(SentRecord.WITH_ID);
        send(List.of(SentRecord.REFUSED));
        pipeline.run("subscriptions seek warehouse --to earliest");
        awaitAllReceived();
    }

    private void assertEachArrivedOnce() throws SQLException {
        for (SentRecord sent : SentRecord.WITH_ID) {
            assertThat(app.effectsOf(sent.key())).as(sent.key()).containsExactly(1);
        }
        assertRecordsWithoutEventIdArrivedOnce();
    }

    private void assertRecordsWithoutEventIdArrivedOnce() throws SQLException {
        assertThat(app.effectsOf(SentRecord.PLAIN.key())).containsExactly(1);
        assertThat(pipeline.deadLetters().list(Topics.EVENTS, DeadLetterFilter.ALL))
                .filteredOn(letter -> letter.name().equals("tailrace.unreadable"))
                .hasSize(2);
    }

    private List<String> receivedRows() throws SQLException {
        return new SqlRunner(pipeline.stack().jdbcUrl())
                .texts("SELECT coalesce(ordering_key, event_name) || ' ' || id FROM tailrace.outbox WHERE "
                        + IS_RECEIVED + " ORDER BY 1");
    }

    /** The senders use no transactions, so each offset is a record. */
    private void awaitAllReceived() {
        int sent = TopicReader.on(pipeline.config().kafka().bootstrapServers())
                .read(SentRecord.PARTNER, SentRecord.WAREHOUSE)
                .size();
        String received =
                "SELECT coalesce(sum(next_offset), 0) FROM tailrace.inbound_position WHERE topic IN ('%s', '%s')"
                        .formatted(SentRecord.PARTNER, SentRecord.WAREHOUSE);
        await("the positions reach the topics' ends")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.queryLong(received)).isEqualTo(sent));
    }

    private void send(List<SentRecord> records) {
        SentRecord.send(pipeline.config().kafka(), records);
    }
}
