package io.tailrace.executor.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSeed;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which records become events of their own. As for the inbox, a row is new only if its id is. */
@RealParts
class IdentitiesTest {

    private static final String ID = "0191b3c4-5d6e-7f80-9a1b-2c3d4e5f6a7b";
    private static final String EVENT = "ce_specversion=1.0 ce_source=/shop ce_id=" + ID;
    private static final String OWN = "billing.events.sales";

    private final List<ConsumerRecord<byte[], byte[]>> sent = new ArrayList<>();
    private final Map<UUID, ReceivedRow> events = new LinkedHashMap<>();
    private final Map<String, String> settings = new HashMap<>(Map.of("topics", "orders," + OWN));
    private Connection connection;
    private int next;

    @BeforeEach
    void connect(Stack stack) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        connection = stack.connect();
    }

    @AfterEach
    void disconnect() throws SQLException {
        connection.close();
    }

    @Test
    void anEqualIdAloneDropsNothingAlsoAfterTheOutboxHasForgottenIt() throws Exception {
        for (String id : List.of(EVENT, "id=42", "id=" + ID)) {
            send(id, "1", "1");
            assertThat(receive()).containsExactly("1");
            sql("DELETE FROM tailrace.outbox");
            send(id, "2", "1");
            assertThat(receive()).containsExactly("2", "1");
            assertThat(seekBack()).isEmpty();
        }
        assertThat(events.values())
                .as("the ids that a webhook gets")
                .extracting(row -> row.mark().id())
                .containsExactly(ID, "", "", "42", "", "", ID, "", "");
    }

    @Test
    void aRepeatMayDifferInLayoutAndTraceButNotInTypeOrTenant() throws Exception {
        send("id=" + ID, "{\"a\":1,\"b\":2}");
        send("traceparent=new id=" + ID, "{\"b\": 2, \"a\": 1}");
        assertThat(receive()).hasSize(1);
        send("ce_type=sales.paid id=" + ID, "{\"a\":1,\"b\":2}");
        send("ce_type=sales.paid ce_tenantid=b id=" + ID, "{\"a\":1,\"b\":2}");
        assertThat(receive()).hasSize(2);
    }

    @Test
    void anIdOfZerosIdentifiesNothingAndVersionZeroIsNone() throws Exception {
        String zeros = new UUID(0, 0).toString();
        send("ce_specversion=1.0 ce_source=/shop ce_eventversion=0 ce_id=" + zeros, "1", "1");
        send("id=" + zeros, "2", "2");
        assertThat(receive()).containsExactly("1", "1", "2", "2");
        settings.put("event-id", "{a}");
        send("a=" + zeros, "3", "4");
        assertThat(receive()).containsExactly("3", "4");
        assertThat(seekBack()).isEmpty();
    }

    @Test
    void aRecordOfAnotherUserIsNoRepeat() throws Exception {
        send("id=42 ce_userid=ada", "1");
        send("id=42 ce_userid=bea", "1", "1");
        assertThat(receive()).hasSize(2);
    }

    @Test
    void aRecordWithAnotherStatedKeyIsNoRepeat() throws Exception {
        settings.put("key", "{customer:nobody}");
        send(EVENT + " customer=ada", "1", "1");
        send(EVENT + " customer=bea", "1");
        assertThat(receive()).hasSize(2);
        settings.remove("key");
        next = 1;
        assertThat(receive()).isEmpty();
        assertThat(seekBack()).isEmpty();
    }

    @Test
    void aKeyFromThePayloadLeavesRepeatsAsTheyWere() throws Exception {
        send(EVENT, "{\"to\":7}");
        assertThat(receive()).hasSize(1);
        settings.put("key", "{@key}-{$.to:0}-{ce_type}");
        send(EVENT, "{\"to\":7}");
        assertThat(receive()).isEmpty();
    }

    @Test
    void aStatedIdDecidesAndAnotherOneBringsOnlyWhatWasDropped() throws Exception {
        settings.put("event-id", "{a}{b}");
        send("a=1 b=23", "1", "1", "2");
        send("a=12 b=3", "3");
        send("a=1 b=", "4", "4");
        assertThat(receive()).containsExactly("1", "3", "4", "4");
        assertThat(texts("SELECT outcome FROM tailrace.inbound_record WHERE outcome <> 'stored'"))
                .containsExactlyInAnyOrder("repeated", "merged");

        settings.put("event-id", "position");
        assertThat(seekBack()).containsExactly("1", "2");
        settings.remove("event-id");
        assertThat(seekBack()).isEmpty();
    }

    @Test
    void aCorrectedNameReplacesTheRowsUnderTheirIds() throws Exception {
        settings.put("event-name", "sale.{type}");
        send("type=placed id=" + ID, "1", "1");
        send("type=placed id=42", "2");
        send("type=placed", "3");
        assertThat(receive()).hasSize(3);

        settings.put("event-name", "sales.{type}");
        assertThat(seekBack()).isEmpty();
        assertThat(texts("SELECT event_name FROM tailrace.outbox")).hasSize(3).containsOnly("sales.placed");
    }

    @Test
    void twoInboundsCanMakeTwoEventsOfOneRecord() throws Exception {
        send(EVENT, "1");
        sendTo("big-orders", EVENT, "1");
        assertThat(receive()).containsExactly("1", "1");
    }

    @Test
    void anAnswerToAnOwnEventIsKeptAndTheEventItselfIsNot() throws Exception {
        String own = EVENT + " ce_source=billing/billing";
        sendTo(OWN, own, "1");
        send(own, "2");
        assertThat(receive()).containsExactly("2");
        assertThat(events).doesNotContainKey(UUID.fromString(ID));

        sql(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES ('%s', 'sales.placed', 'k', '1')"
                        .formatted(ID));
        send(own, "1", "3");
        assertThat(receive()).containsExactly("3");
    }

    @Test
    void anAnswerInTheTopicOfTheOwnEventIsKept() throws Exception {
        sql(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES ('%s', 'sales.placed', 'k', '1')"
                        .formatted(ID));
        String own = EVENT + " ce_source=billing/billing";
        sendTo(OWN, own, "1");
        sendTo(OWN, own + " ce_type=sales.scored", "2");
        assertThat(receive()).containsExactly("2");

        sql("DELETE FROM tailrace.outbox");
        assertThat(seekBack()).isEmpty();
        assertThat(texts("SELECT event_name FROM tailrace.outbox")).containsExactly("sales.scored");
    }

    @Test
    void anEmittedEventWithTheIdOfAReceivedOneIsNoAnswer() throws Exception {
        send(EVENT, "1");
        assertThat(receive()).hasSize(1);
        sendTo(OWN, EVENT + " ce_source=billing/billing ce_type=sales.billed", "2");
        assertThat(receive()).isEmpty();
    }

    @Test
    void anEventThatWasPublishedWithoutAKeyNeedsNoStatedKey() throws Exception {
        settings.put("key", "{ce_partitionkey}");
        sendTo("orders", ID, EVENT + " tailrace-seq=1:5", "1");
        assertThat(receive()).containsExactly("1");
    }

    @Test
    void aSendersRecoveryRepeatsItsEventEvenWithoutTheSecret() throws Exception {
        send(EVENT + " ce_partitionkey=k tailrace-seq=1:5", "{\"card\":7}");
        assertThat(receive()).hasSize(1);
        send(EVENT + " ce_partitionkey=k tailrace-seq=2:0", "{\"card\":null}");
        assertThat(receive()).isEmpty();
        assertThat(seekBack()).isEmpty();

        send(EVENT + " ce_partitionkey=k tailrace-seq=1:5", "{\"line\":2}");
        assertThat(receive()).as("derived from the first record").hasSize(1);
    }

    @Test
    void aDerivedRecordWhoseKeyEqualsAHeaderIsNoRepeat() throws Exception {
        String headers = EVENT + " ce_partitionkey=k ce_userid=ada tailrace-seq=1:5";
        sendTo("orders", "k", headers, "1");
        sendTo("orders", "ada", headers, "1");
        assertThat(receive()).containsExactly("1", "1");
    }

    @Test
    void aRowOfTheEarlierReleaseMatchesItsRepeatsAndNothingElse() throws Exception {
        send(EVENT, "{\"n\":1,\"card\":7}");
        assertThat(receive()).hasSize(1);
        sql("DELETE FROM tailrace.inbound_record");
        sql("UPDATE tailrace.outbox SET payload = '{\"n\":1,\"card\":null}'");

        send(EVENT, "{\"n\":1,\"card\":7}", "2");
        assertThat(receive()).containsExactly("2");
        assertThat(seekBack()).isEmpty();
        assertThat(texts("SELECT payload FROM tailrace.outbox")).noneMatch(payload -> payload.contains("7"));
    }

    @Test
    void anIdThatOnlyTheInboxRemembersOutlivesANewSetting() throws Exception {
        send(EVENT, "1");
        send("id=42", "2", "3");
        assertThat(receive()).hasSize(3);
        sql(
                "INSERT INTO tailrace.delivery (subscription, event_id, status) SELECT 'a', id, 'COMPLETED' FROM tailrace.outbox");

        sql("DELETE FROM tailrace.inbound_record; DELETE FROM tailrace.outbox");
        assertThat(seekBack()).isEmpty();
        sql("DELETE FROM tailrace.inbound_record; DELETE FROM tailrace.outbox");
        settings.put("event-id", "position");
        assertThat(seekBack()).isEmpty();
    }

    @Test
    void anErasedEventIsNotStoredAgainButAnotherWithItsIdIs() throws Exception {
        send(EVENT, "1");
        assertThat(receive()).hasSize(1);
        sql("INSERT INTO tailrace.erased_event (id) SELECT id FROM tailrace.outbox; DELETE FROM tailrace.outbox");

        send(EVENT, "1", "2");
        assertThat(seekBack()).containsExactly("2");
        assertThat(texts("SELECT payload FROM tailrace.outbox")).containsExactly("2");
    }

    @Test
    void anErasedEventOfTheEarlierReleaseStaysErasedUnderANewSetting() throws Exception {
        send(EVENT, "1");
        assertThat(receive()).hasSize(1);
        sql("INSERT INTO tailrace.erased_event (id) SELECT id FROM tailrace.outbox");
        sql("DELETE FROM tailrace.inbound_record; DELETE FROM tailrace.outbox");

        settings.put("event-id", "position");
        assertThat(seekBack()).isEmpty();
        assertThat(texts("SELECT payload FROM tailrace.outbox")).isEmpty();
    }

    @Test
    void aRecordThatLacksItsStatedKeyDoesNotOvertakeUnderAnother() throws Exception {
        settings.put("key", "article-{$.id}");
        send("a=b", "{\"id\":7}", "{}");
        assertThat(receive()).hasSize(2);
        assertThat(events.values())
                .filteredOn(ReceivedRow::isUnreadable)
                .singleElement()
                .satisfies(row -> assertThat(row.mark().cause().orElseThrow()).contains("inbound.shop.key"));

        settings.put("key", "article-{@key}");
        assertThat(seekBack()).containsExactly("{}");
    }

    @Test
    void aStatedKeyDecides() throws Exception {
        for (String key : List.of("crm-{@key}", "{$.to.id}", "{absent:all}", "none")) {
            settings.put("key", key);
            send("a=b", "{\"to\":{\"id\":7}}");
            assertThat(receive()).hasSize(1);
        }
        assertThat(events.values())
                .extracting(row -> String.valueOf(row.key()))
                .containsExactly("crm-k", "7", "all", "null");
    }

    @Test
    void randomSeeksNamesAndPurgesNeverLoseAChangeNorAddAnEvent() throws Exception {
        Random random = new Random(TestSeed.get());
        Map<String, String> states = new HashMap<>();
        for (int step = 0; step < 80; step++) {
            String id = List.of(EVENT, "id=42", "id=" + ID).get(random.nextInt(3));
            String value = Integer.toString(random.nextInt(3));
            next = Math.max(0, next - random.nextInt(10));
            assertThat(receive()).as("seed %d", TestSeed.get()).isEmpty();
            if (random.nextInt(8) == 0) {
                settings.put("event-name", "n" + step + ".{ce_type}");
            } else if (random.nextInt(8) == 0) {
                sql("DELETE FROM tailrace.outbox");
            }
            send(id, value);
            List<String> handled = receive();
            if (!value.equals(states.put(id, value))) {
                assertThat(handled).as("seed %d", TestSeed.get()).containsExactly(value);
            } else if (!id.equals(EVENT)) {
                assertThat(handled).as("seed %d", TestSeed.get()).isEmpty();
            }
        }
    }

    private void send(String headers, String... values) {
        Stream.of(values).forEach(value -> sendTo("orders", headers, value));
    }

    private void sendTo(String topic, String headers, String value) {
        sendTo(topic, "k", headers, value);
    }

    /** @param headers {@code name=value}, separated by blanks */
    private void sendTo(String topic, String key, String headers, String value) {
        RecordHeaders all = new RecordHeaders();
        for (String header : ("ce_type=sales.placed " + headers).split(" ", -1)) {
            all.add(header.split("=", 2)[0], Bytes.utf8(header.split("=", 2)[1]).array());
        }
        sent.add(new ConsumerRecord<>(
                topic,
                0,
                sent.size(),
                1000,
                TimestampType.CREATE_TIME,
                0,
                0,
                Bytes.utf8(key).array(),
                Bytes.utf8(value).array(),
                all,
                Optional.empty()));
    }

    private List<String> seekBack() throws Exception {
        next = 0;
        return receive();
    }

    /** Stores the unread records as one batch, and returns the payloads of the rows with new ids. */
    private List<String> receive() throws Exception {
        TailraceConfig config = ConfigReader.readOrThrow(Map.of(
                "namespace",
                "billing",
                "source",
                Map.of("database", "billing", "user", "billing"),
                "kafka",
                Map.of("bootstrap-servers", "localhost:9092"),
                "redact",
                Map.of("scrub", "on-done", "events", Map.of("*", List.of("card"))),
                "inbound",
                Map.of("shop", settings, "big", Map.of("topics", "big-orders", "event-name", "big.{ce_type}"))));
        BatchWriter writer = new BatchWriter(connection, new InboundTable(connection, TableNames.DEFAULT), config);
        List<Arrival> batch = new ArrayList<>();
        for (; next < sent.size(); next++) {
            ConsumerRecord<byte[], byte[]> record = sent.get(next);
            InboundDecoder decoder = new InboundDecoder(
                    InboundConfig.of(config).get(record.topic().equals("big-orders") ? 0 : 1),
                    config,
                    config.router()::routes,
                    (_, _, _) -> Decoded.unreadable("no registry"));
            batch.add(decoder.decode(record, "topic-id", writer.answersAmong(List.of(record), decoder, "topic-id")));
        }
        List<String> payloads = new ArrayList<>();
        for (ReceivedRow row : writer.store(batch).rows()) {
            if (events.putIfAbsent(row.id(), row) == null) {
                payloads.add(Objects.requireNonNullElse(row.payload(), Bytes.utf8(""))
                        .utf8());
            }
        }
        return payloads;
    }

    private void sql(String statement) throws SQLException {
        Sql.run(connection, statement);
    }

    private List<String> texts(String query) throws SQLException {
        return Sql.list(connection, query, row -> row.getString(1));
    }
}
