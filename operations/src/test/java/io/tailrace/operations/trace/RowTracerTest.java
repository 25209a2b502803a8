package io.tailrace.operations.trace;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.router.OutboxRouter;
import io.tailrace.router.lane.LaneCodec;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.RowStatus;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Traces rows and lists waiting keys with a role that may only select. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class RowTracerTest {

    private static final String PAYLOAD = "{\"n\":  9007199254740993123, \"card\":\"s3cret\"}";

    private Stack stack;
    private TableFixture tables;
    private TailraceConfig config;

    @BeforeEach
    void migrate(Stack stack) throws Exception {
        this.stack = stack;
        tables = TableFixture.on(stack);
        String role = stack.namespace();
        stack.execute(
                "CREATE ROLE " + role + " LOGIN",
                "GRANT USAGE ON SCHEMA tailrace TO " + role,
                "GRANT SELECT ON tailrace.outbox, tailrace.internal_command, tailrace.delivery, tailrace.pause TO "
                        + role);
        config = DeadLetterFixture.config(
                        role,
                        stack.bootstrapServers(),
                        "127.0.0.1",
                        stack.postgres().port(),
                        stack.database(),
                        1)
                .of(source(stack.database()))
                .subscribing(List.of(new SubscriptionConfig("billing", List.of("sales.*"))))
                .with(new RedactConfig(
                        Map.of("*", List.of("card", "headers.token")), Map.of(), RedactConfig.Scrub.NEVER));
    }

    @Test
    void combinesTablesLanesAndDeadLettersWhileAnotherSourceFails() throws Exception {
        DeadLetterFixture kafka = new DeadLetterFixture(config);
        stack.createTopic("router-parked-changelog", 1);
        kafka.write(List.of(
                waiting(1, new RowStatus(io.tailrace.kafka.store.RowState.WAITING, 1, 5_000, 2, 0, null)),
                waiting(2, RowStatus.FRESH),
                raw(3, "sales.order-placed", "k")));
        kafka.add("billing", id(3), "k", "inline", PAYLOAD);
        tables.insertInbox("billing", 3, "k", 3, "NULL", 0);
        tables.insertInbox("billing", 4, "k", 4, "NULL", 1);
        tables.updateInbox(3, "event_name = 'sales.order-placed', status = 'DEAD', halts = true");
        RowTracer tracer = tracer(config.of(List.of(source("absent"), config.source())));

        assertThat(lines(tracer.keys(Optional.empty(), Optional.empty())))
                .containsExactly("billing k STOPPED 1", "events k RETRYING 1");
        RowTrace.Delivery blocked = delivery(tracer, 2);
        assertThat(blocked.progress().state()).isEqualTo(RowState.BLOCKED);
        assertThat(blocked.queue().orElseThrow().head().progress())
                .isEqualTo(new RowProgress(
                        RowState.RETRYING, "", Optional.of(Instant.ofEpochMilli(5_000)), 2, "bad [redacted]"));

        RowTrace dead = tracer.trace(id(3).toUpperCase(Locale.ROOT), true);
        assertThat(dead.gaps()).singleElement().asString().contains("absent");
        assertThat(dead.toString()).doesNotContain("s3cret").contains("colour=blue", "at somewhere", "Committed");
        assertThat(dead.rows().get(0).payload()).contains(PAYLOAD.replace("\"s3cret\"", "null"));
        assertThat(dead.rows().get(0).deliveries())
                .extracting(each -> each.progress().state())
                .containsExactly(RowState.UNROUTED, RowState.STOPPED);
        assertThat(tracer.trace(id(3), false).toString()).doesNotContain("blue", "at somewhere", "9007199254740993123");

        var head = waiting(1, RowStatus.FRESH);
        kafka.write(List.of(new ProducerRecord<>(head.topic(), head.key(), null)));
        assertThat(lines(tracer.eventKeys(Optional.of("k")))).containsExactly("events k DUE 0");
    }

    @Test
    void longLaneIsCountedWholeAndHidesNoKey() {
        DeadLetterFixture kafka = new DeadLetterFixture(config);
        stack.createTopic("router-parked-changelog", 1);
        int rows = 101_000;
        RowStatus stopped = new RowStatus(io.tailrace.kafka.store.RowState.STOPPED, 1, 0, 1, 0, null);
        kafka.write(IntStream.rangeClosed(1, rows)
                .mapToObj(n -> waiting(n, "k", n == rows ? "south" : "north", n == 1 ? stopped : RowStatus.FRESH))
                .toList());
        kafka.write(List.of(waiting(rows + 1, "later", "north", stopped)));
        RowTracer tracer = tracer(config);

        WaitingKey.Listing keys = tracer.eventKeys(Optional.empty());
        assertThat(lines(keys)).containsExactlyInAnyOrder("events k STOPPED 100999", "events later STOPPED 0");
        assertThat(keys.gaps()).isEmpty();
        assertThat(delivery(tracer, rows).progress().state()).isEqualTo(RowState.BLOCKED);
        assertThat(lines(tracer.eventKeys(Optional.empty(), Optional.of("south"))))
                .containsExactly("events k STOPPED 100999");

        kafka.write(IntStream.range(1, rows - 1).mapToObj(this::tombstone).toList());
        assertThat(tracer.eventKeys(Optional.of("k")).keys())
                .as("while the lane drains")
                .map(key -> key.head().id() + " " + key.behind())
                .containsExactly(id(rows - 1) + " 1");

        kafka.write(List.of(tombstone(rows - 1), tombstone(rows)));
        WaitingKey.Listing drained = tracer(config).eventKeys(Optional.empty());
        assertThat(lines(drained)).containsExactly("events later STOPPED 0");
        assertThat(drained.gaps()).isEmpty();
    }

    @Test
    void hidesTheContentOfAnErasedEventUntilItsIdIsUsedAgain() throws Exception {
        DeadLetterFixture kafka = new DeadLetterFixture(config);
        stack.createTopic("router-parked-changelog", 1);
        kafka.add("billing", id(3), "k", "inline", PAYLOAD);
        stack.execute("INSERT INTO tailrace.erased_event (id) VALUES ('" + id(3) + "')");

        assertThat(tracer(config).trace(id(3), true).toString())
                .contains("[erased]")
                .doesNotContain("9007199254740993123", "blue");

        stack.execute("INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('" + id(3)
                + "', 'sales.paid', '{\"n\":42}')");
        assertThat(tracer(config).trace(id(3), true).rows().get(0).payload()).contains("{\"n\":42}");
    }

    @Test
    void selectsATenantsCommandsWhileTheRoutersStateIsMissing() throws Exception {
        for (int n = 1; n <= 3; n++) {
            tables.insertCommand(n, "PENDING", null, "now()");
            tables.setPlace(n, n == 3 ? "other" : "k", n);
            tables.updateCommand(n, n == 2 ? "tenant_id = 'north'" : "tenant_id = 'south'");
        }

        WaitingKey.Listing found = tracer(config).keys(Optional.empty(), Optional.of("north"));

        assertThat(lines(found)).containsExactly("commands k DUE 1");
        assertThat(found.keys().get(0).head().tenant()).contains("south");
        assertThat(found.gaps()).singleElement().asString().contains("the router's waiting events");
    }

    @Test
    void showsTheHeadersOfARowThatHasTooMany() throws Exception {
        String large = "x".repeat(HeaderRules.MAX_BYTES);
        stack.execute("INSERT INTO tailrace.outbox (id, event_name, headers) VALUES ('" + id(1)
                + "', 'sales.paid', '{\"large\": \"" + large + "\", \"token\": \"s3cret\", \"ce_type\": \"forged\"}')");

        assertThat(tracer(config).trace(id(1), true).rows().get(0).headers())
                .containsEntry("large", large)
                .containsEntry("token", "[redacted]")
                .containsEntry("ce_type", "sales.paid");
    }

    @Test
    void namesTheLimitForWhichARowWaits() throws Exception {
        for (int n = 1; n <= 4; n++) {
            tables.insertCommand(n, "PENDING", null, "now()");
            tables.updateCommand(n, n == 4 ? "tenant_id = 'b'" : "tenant_id = 'a'");
        }
        tables.setPlace(1, "k", 1);
        tables.setPlace(2, "k", 2);
        tables.updateCommand(1, "hold = 'limit smtp mail a', not_before = 'infinity'");
        tables.insertInbox("billing", 5, "k", 5, "'infinity'", 0);
        tables.updateInbox(5, "hold = 'limit bank a.thing'");
        stack.execute(
                "SELECT tailrace.confirm_limit('commands', 'smtp', '{mail}', 'rate 5/s per tenant', 1)",
                "SELECT tailrace.park_flow('commands', 'limit smtp mail a', 'smtp', 'a')");
        TableRows rows = new TableRows(config, new OperatorDatabase(config.source()));
        IntFunction<String> summary = n -> {
            FoundRows found = new FoundRows(id(n));
            rows.addTo(Map.of(id(n), found), 100, new ArrayList<>());
            return found.rows.get(0).channel(Topics.COMMANDS).progress.summary();
        };

        assertThat(rows.keys(Optional.empty(), new ArrayList<>()))
                .as("without the right to read limits")
                .map(key -> key.head().progress().summary())
                .containsExactlyInAnyOrder("Waits for a limit (smtp)", "Waits for a limit (bank)");

        stack.execute(
                "GRANT EXECUTE ON FUNCTION tailrace.list_limits(), tailrace.binding_limits() TO " + stack.namespace());
        assertThat(IntStream.rangeClosed(1, 4).mapToObj(summary))
                .containsExactly(
                        "Waits for a limit (smtp: rate 5/s per tenant)",
                        "Waits behind an earlier row",
                        "Waits for a limit (smtp: rate 5/s per tenant)",
                        "Due");

        stack.execute("SELECT tailrace.pause_commands('mail', 'ops', '')");
        assertThat(summary.apply(1)).isEqualTo("Its name is paused (by an operator)");
    }

    @Test
    void corruptChangelogValueIsAGapThatNamesTheRecord() {
        DeadLetterFixture kafka = new DeadLetterFixture(config);
        stack.createTopic("router-parked-changelog", 1);
        var row = waiting(1, RowStatus.FRESH);
        kafka.write(List.of(new ProducerRecord<>(row.topic(), row.key(), new byte[] {1, 9})));

        assertThat(tracer(config).keys(Optional.empty(), Optional.empty()).gaps())
                .singleElement()
                .asString()
                .contains(row.topic() + "-0@0", "Keep the routers' state directories");
    }

    @Test
    @Tag("long")
    void followsEventsWithoutTableRowsThroughTheRouter() {
        RetryPolicy slow = new RetryPolicy(Duration.ofHours(1), Duration.ofHours(1), 5);
        String topic = stack.createTopic("out", 1);
        String denied = stack.createTopic("denied", 1);
        stack.forbidWrites(denied);
        List<RoutesConfig.Rule> rules = List.of(
                new RoutesConfig.Rule("sales.*", topic),
                new RoutesConfig.Rule("quiet.*", topic, false),
                new RoutesConfig.Rule("down.*", denied));
        config = config.with(config.router()
                .with(new RoutesConfig(RoutesConfig.Default.NONE, true, OnDeadLetter.HALT_KEY, rules), slow));
        new DeadLetterFixture(config)
                .write(List.of(
                        raw(0, "sales.paid", "a"),
                        raw(1, "quiet.paid", "a"),
                        raw(2, "other.paid", "b"),
                        raw(3, "sales.paid", "b"),
                        raw(4, "not a name", "c"),
                        raw(5, "down.paid", "d")));
        RowTracer tracer = tracer(config);
        List<RowState> expected = List.of(
                RowState.DELIVERED,
                RowState.PASSED,
                RowState.RETRYING,
                RowState.BLOCKED,
                RowState.STOPPED,
                RowState.UNDELIVERABLE);
        Supplier<List<RowState>> states = () -> IntStream.range(0, 6)
                .mapToObj(n -> delivery(tracer, n).progress().state())
                .toList();

        try (Part router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC())) {
            router.start();
            Wait.until(Duration.ofMinutes(2), 500, () -> states.get().equals(expected));
        }

        assertThat(states.get()).isEqualTo(expected);
        assertThat(delivery(tracer, 5).progress().detail()).isEqualTo(denied);
        assertThat(delivery(tracer, 0).steps())
                .extracting(RowTrace.Step::text)
                .startsWith("Committed")
                .endsWith("Delivered to " + topic);
        assertThat(tracer.trace(id(9), true)).isEqualTo(new RowTrace(id(9), List.of(), List.of()));
    }

    @Test
    @Tag("long")
    void longQueueHidesNoOtherKey() throws Exception {
        String rows = "CASE WHEN n <= 2000 THEN 'b' || n ELSE 'a' END, n FROM generate_series(1, 150000) n";
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, place) SELECT 'mail', " + rows,
                "INSERT INTO tailrace.delivery (subscription, event_id, source, ordering_key, place) SELECT 'billing', gen_random_uuid(), '%s', %s"
                        .formatted(config.ceSource(), rows));

        WaitingKey.Listing all = tracer(config).tableKeys(config.source(), Optional.empty());

        assertThat(all.gaps()).hasSize(2);
        assertThat(lines(all)).hasSize(2_000).contains("commands a DUE 100+", "billing b1 DUE 0");
        stack.execute("UPDATE tailrace.internal_command SET tenant_id = 'north' WHERE place IN (1999, 150000)");
        assertThat(lines(tracer(config).tableKeys(config.source(), Optional.empty(), Optional.of("north"))))
                .as("also beyond the first keys, and at the end of a long queue")
                .containsExactlyInAnyOrder("commands a DUE 10000+", "commands b1999 DUE 0");
        assertThat(lines(tracer(config).tableKeys(config.source(), Optional.of("a"))))
                .containsExactly("commands a DUE 10000+", "billing a DUE 10000+");
    }

    @Test
    @Tag("long")
    void showsTheTableRowWhileKafkaIsDown() throws Exception {
        tables.insertCommand(1, "PENDING", null, "'infinity'");
        try (TcpProxy down = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            down.refuse();
            RowTrace trace = tracer(config.with(new KafkaConfig("127.0.0.1:" + down.port(), Map.of())))
                    .trace(id(1), true);

            assertThat(trace.gaps()).singleElement().asString().startsWith("Cannot read Kafka");
            assertThat(trace.rows().get(0).deliveries().get(0).progress())
                    .isEqualTo(RowProgress.of(RowState.SCHEDULED));
        }
    }

    private SourceConfig source(String database) {
        return new SourceConfig(
                "127.0.0.1",
                stack.postgres().port(),
                database,
                stack.namespace(),
                Secret.of(""),
                "disable",
                TableNames.DEFAULT);
    }

    private RowTracer tracer(TailraceConfig config) {
        // An overloaded machine must not look like an outage.
        boolean isUp = config.kafka().bootstrapServers().equals(stack.bootstrapServers());
        KafkaConfig patient = new KafkaConfig(stack.bootstrapServers(), Map.of("default.api.timeout.ms", "60000"));
        return new RowTracer(isUp ? config.with(patient) : config, new DeadLetterAdmin(config));
    }

    private static RowTrace.Delivery delivery(RowTracer tracer, int n) {
        return tracer.trace(id(n), false).rows().get(0).deliveries().get(0);
    }

    private static List<String> lines(WaitingKey.Listing listing) {
        return listing.keys().stream()
                .map(key -> "%s %s %s %s%s"
                        .formatted(
                                key.channel(),
                                key.key().orElse(""),
                                key.head().progress().state(),
                                key.behind(),
                                key.hasMore() ? "+" : ""))
                .toList();
    }

    private Headers headers(int n, String name, String key) {
        return Headers.builder()
                .put(HeaderName.CE_ID, id(n))
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .put(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.CE_TIME, "2024-08-01T00:00:00Z")
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .put(HeaderName.KIND, "event")
                .put(HeaderName.SEQ, 1)
                .add("token", Bytes.utf8("s3cret"))
                .build();
    }

    private ProducerRecord<byte[], byte[]> raw(int n, String name, String key) {
        return new ProducerRecord<>(
                config.topicNames().rawEvents(),
                0,
                Bytes.utf8(key).array(),
                Bytes.utf8(PAYLOAD).array(),
                KafkaHeaders.toKafka(headers(n, name, key)));
    }

    private ProducerRecord<byte[], byte[]> waiting(int n, RowStatus status) {
        return waiting(n, "k", headers(n, "sales.paid", "k").with(HeaderName.ERROR_MESSAGE, "bad s3cret"), status);
    }

    private ProducerRecord<byte[], byte[]> waiting(int n, String key, String tenant, RowStatus status) {
        return waiting(n, key, headers(n, "sales.paid", key).with(HeaderName.CE_TENANTID, tenant), status);
    }

    private ProducerRecord<byte[], byte[]> tombstone(int n) {
        LaneKey lane = LaneKey.of(Topics.EVENTS, config.ceSource(), "k", "");
        return new ProducerRecord<>(
                StoredRowPrefix.changelog(config.namespace()),
                lane.rowKey(new Place(1, n)).array(),
                null);
    }

    private ProducerRecord<byte[], byte[]> waiting(int n, String key, Headers headers, RowStatus status) {
        Place place = new Place(1, n);
        LaneRow row = new LaneRow(place, status, new RawRecord("raw", 0, n, null, Bytes.utf8(PAYLOAD), headers));
        return new ProducerRecord<>(
                StoredRowPrefix.changelog(config.namespace()),
                LaneKey.of(Topics.EVENTS, config.ceSource(), key, "")
                        .rowKey(place)
                        .array(),
                LaneCodec.row(row).array());
    }
}
