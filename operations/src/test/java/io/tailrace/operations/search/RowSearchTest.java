package io.tailrace.operations.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.testkit.ReadCounts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches tables and topics that the test fills itself, with a role that may only select. No part runs. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class RowSearchTest {

    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final TimeWindow LAST_DAY = TimeWindow.UNBOUNDED;

    private Stack stack;
    private TailraceConfig config;
    private DeadLetterFixture kafka;

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        this.stack = stack;
        TableFixture.on(stack);
        String role = stack.namespace();
        stack.execute(
                "CREATE ROLE " + role + " LOGIN",
                "GRANT USAGE ON SCHEMA tailrace TO " + role,
                "GRANT SELECT ON tailrace.outbox, tailrace.internal_command, tailrace.delivery, tailrace.pause TO "
                        + role,
                "ALTER TABLE tailrace.outbox DISABLE TRIGGER ALL",
                "ALTER TABLE tailrace.internal_command DISABLE TRIGGER ALL",
                """
                CREATE FUNCTION id_at(age interval, n integer) RETURNS uuid LANGUAGE sql IMMUTABLE RETURN (
                    lpad(to_hex(%s - (extract(epoch FROM age) * 1000)::bigint), 12, '0') || '70008000' || lpad(n::text, 12, '0'))::uuid""".formatted(System.currentTimeMillis()));
        config = DeadLetterFixture.config(
                        role,
                        stack.bootstrapServers(),
                        "127.0.0.1",
                        stack.postgres().port(),
                        stack.database(),
                        2)
                .of(source(stack.database()))
                // An overloaded machine must not look like an outage.
                .with(new KafkaConfig(stack.bootstrapServers(), Map.of("default.api.timeout.ms", "60000")));
        kafka = new DeadLetterFixture(config);
        stack.createTopic("router-parked-changelog", 1);
    }

    @Test
    void followsCausesAndEffectsButNotTheOtherEffectsOfACause() throws SQLException {
        commands("id, command_name, ordering_key, causation_id, correlation_id, traceparent, status", """
                VALUES (id_at('3 days', 1), 'nightly', NULL, NULL::uuid, NULL, NULL, 'COMPLETED'),
                       (id_at('9 h', 2), 'bill', 'Customer_4711''; --', id_at('3 days', 1), 'req-1', '00-%s-00f067aa0ba902b7-01', 'COMPLETED'),
                       (id_at('9 h', 3), 'bill-other', 'customer-1', id_at('3 days', 1), NULL, NULL, 'DEAD'),
                       (id_at('2 h', 4), 'mail', NULL, id_at('9 h', 2), NULL, NULL, 'DEAD'),
                       (id_at('2 days', 5), 'old', 'long-ago', NULL, NULL, NULL, 'CANCELLED'),
                       (id_at('1 h', 6), 'hen', 'loop', id_at('1 h', 7), NULL, NULL, 'COMPLETED'),
                       (id_at('1 h', 7), 'egg', NULL, id_at('1 h', 6), NULL, NULL, 'COMPLETED')""".formatted(
                        TRACE));

        for (String text : List.of(
                "Customer_4711'; --",
                " req-1\n",
                TRACE.toUpperCase(Locale.ROOT),
                "00-" + TRACE + "-1111111111111111-00")) {
            assertThat(tree(find(text))).as(text).containsExactly("nightly", " bill", "  mail");
        }
        Story byId = find(find("req-1").lines().get(1).id());
        assertThat(byId.verdict()).isEqualTo("3 rows, 1 stuck.");
        assertThat(byId.mainTroubles()).map(StuckRow::subject).containsExactly("Command mail");
        commands("command_name, correlation_id", "VALUES ('related', id_at('2 h', 4))");
        assertThat(tree(find(byId.lines().get(2).id()))).endsWith("related");
        assertThat(tree(find("loop"))).containsExactly("hen", " egg");
        assertThat(find("customer 4711").similarKeys()).containsExactly("Customer_4711'; --");
        assertThat(find("%").similarKeys()).isEmpty();
        assertThat(find("long-ago").verdict()).startsWith("No row has");
        Story month = search().find("long-ago", since(Duration.ofDays(30)), false);
        assertThat(month.verdict()).isEqualTo("1 row in the searched time, none stuck: 1 cancelled.");
        assertThat(month.coverage().describe(ZoneOffset.UTC)).contains("purged");
    }

    @Test
    void saysThatACancelledCommandThatHadRunMayHaveHadAnEffect() throws SQLException {
        commands("id, command_name, ordering_key, status, attempts, claim_token", """
                VALUES (id_at('1 h', 1), 'charge', 'timed-out', 'CANCELLED', 1, NULL::uuid),
                       (id_at('1 h', 2), 'charge', 'lease-expired', 'CANCELLED', 0, gen_random_uuid())""");

        for (String key : List.of("timed-out", "lease-expired")) {
            assertThat(find(key).verdict())
                    .endsWith("1 cancelled after a run that may have had an effect in another system.");
            assertThat(find(key).lines().getFirst().outcome()).contains("may have had an effect");
        }
    }

    @Test
    void saysThatATextWithoutAStoryIsATenant() throws SQLException {
        commands("id, command_name, ordering_key, tenant_id", """
                VALUES (id_at('1 h', 1), 'mail', 'k', 'north'), (id_at('2 days', 2), 'mail', 'k', 'south'),
                       (id_at('1 h', 3), 'mail', 'east', 'east')""");
        var letter = kafka.record("commands", "row", "other", 0, "inline", "{}");
        letter.headers().add(HeaderName.CE_TENANTID.key(), Bytes.utf8("south").array());
        kafka.write(List.of(letter));

        assertThat(find("north").asTenant()).isEqualTo(new Story.AsTenant(true, false));
        assertThat(find("south").asTenant()).isEqualTo(new Story.AsTenant(false, true));
        assertThat(find("east").asTenant()).as("a key comes first").isEqualTo(Story.AsTenant.NOTHING);
        assertThat(find("west").asTenant()).isEqualTo(Story.AsTenant.NOTHING);
    }

    @Test
    void advisesByTheReasonOfADeadRow() throws SQLException {
        commands("command_name, ordering_key, status, reason", """
                VALUES ('mail', 'failed', 'DEAD', 'retries-exhausted'), ('mail', 'unhandled', 'DEAD', 'handler-missing'),
                       ('mail', 'large', 'DEAD', 'too-large'), ('mail', 'broken', 'DEAD', 'malformed')""");

        Map.of("failed", "Fix the cause", "unhandled", "Deploy", "large", "command table")
                .forEach((key, advice) -> {
                    StuckRow trouble = find(key).troubles().get(0);
                    assertThat(trouble.remedy()).contains(advice);
                    assertThat(trouble.command()).startsWith("dlq", "replay");
                });
        StuckRow invalid = find("broken").troubles().get(0);
        assertThat(invalid.remedy()).contains("correct them in its table", "insert a corrected row");
        assertThat(invalid.command()).startsWith("dlq", "replay");

        kafka.addMalformed(Topics.EVENTS, TableFixture.id(1), "capture");
        StuckRow refused = find(TableFixture.id(1)).troubles().get(0);
        assertThat(refused.remedy()).contains("Insert a corrected row");
        assertThat(refused.command()).containsExactly("trace", "--payload", TableFixture.id(1));

        kafka.addMalformed(Topics.EVENTS, TableFixture.id(2), "decode");
        assertThat(find(TableFixture.id(2)).troubles().get(0).command()).startsWith("dlq", "replay");
    }

    @Test
    void tellsTheDiscardsOfEachGenerationWithinTheTimeLimit() throws SQLException {
        config = config.subscribing(List.of(new SubscriptionConfig("billing", List.of("sales.*"))));
        kafka = new DeadLetterFixture(config);
        commands("id, command_name, ordering_key, causation_id, status", """
                VALUES (id_at('2 h', 1), 'first', 'k', NULL::uuid, 'CANCELLED'),
                       (id_at('1 h', 2), 'second', NULL, id_at('2 h', 1), 'CANCELLED')""");
        stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key) VALUES ('sales.paid', 'e')");
        List<Story.Line> lines = new ArrayList<>(find("k").lines());
        lines.add(find("e").lines().getFirst());
        kafka.write(lines.stream().map(this::discard).toList());

        assertThat(find("k").lines()).map(Story.Line::state).containsExactly(RowState.DISCARDED, RowState.DISCARDED);
        assertThat(find("e").verdict()).endsWith("none stuck: 1 discarded.");
        assertThat(find("e").lines().getLast().outcome()).startsWith("Never sent");
        assertThat(search(Duration.ZERO)
                        .find(lines.getFirst().id(), LAST_DAY, false)
                        .coverage()
                        .gaps())
                .anyMatch(gap -> gap.contains("before all discards were read"));
    }

    private ProducerRecord<byte[], byte[]> discard(Story.Line line) {
        String key = OperationsKey.CLEARED.prefix(line.delivery().channel()) + line.id();
        return new ProducerRecord<>(
                config.topicNames().operations(),
                Bytes.utf8(key).array(),
                Bytes.utf8("discarded").array());
    }

    @Test
    void keepsStuckRowsOfABusyKeyAndOfAnyAge() throws SQLException {
        commands(
                "id, command_name, ordering_key, status",
                "SELECT id_at(n * interval '1 s', n), 'ok', 'k', 'COMPLETED' FROM generate_series(1, 300) n");
        commands(
                "id, command_name, ordering_key, status, place, halts",
                "VALUES (id_at('20 h', 0), 'forgotten', 'k', 'PENDING', NULL, false), (id_at('20 days', 0), 'blocker', 'k', 'DEAD', 1, true)");
        kafka.addAged(Topics.EVENTS, TableFixture.id(1), "k", Duration.ofDays(9));

        Story story = find("k");

        assertThat(story.lines()).hasSize(StoryFinder.MAX_MATCHES + 3);
        assertThat(story.troubles())
                .map(each -> each.line().state())
                .containsExactly(RowState.STOPPED, RowState.DEAD, RowState.BLOCKED);
        assertThat(story.mainTroubles()).hasSize(2);
        assertThat(story.coverage().cuts()).singleElement().asString().startsWith("More than 50 rows match");
        assertThat(story.coverage().describe(ZoneOffset.UTC)).contains("but no other waiting events");
    }

    @Test
    void pagesThroughABusyKeyWithoutSplittingAMillisecond() throws SQLException {
        commands(
                "id, command_name, ordering_key, status",
                "SELECT id_at((1 + n / 60) * interval '1 ms', n), 'ok', 'k', 'COMPLETED' FROM generate_series(0, 129) n");

        List<Integer> sizes = new ArrayList<>();
        TimeWindow window = LAST_DAY;
        for (int page = 0; page < 3; page++) {
            Story story = search().find("k", window, false);
            sizes.add(story.lines().size());
            window = new TimeWindow(
                    Instant.MIN, story.coverage().window().orElseThrow().since());
        }

        assertThat(sizes).containsExactly(60, 60, 10);
    }

    @Test
    void leavesTheFinishedCausesOfABusyKeyToItsOlderRows() throws SQLException {
        commands("id, command_name, ordering_key, status, causation_id", """
                SELECT id_at(n * interval '1 s', n), 'row-' || n, 'k', 'COMPLETED',
                       CASE WHEN n <= 20 THEN id_at((n + 250) * interval '1 s', n + 250) END FROM generate_series(1, 300) n""");

        assertThat(tree(find("k")))
                .isEqualTo(
                        IntStream.range(0, 50).mapToObj(n -> "row-" + (50 - n)).toList());
    }

    @Test
    void findsWaitingCommandsOfAnyAge() throws SQLException {
        commands("id, command_name, ordering_key, correlation_id, status, run_at", """
                VALUES (id_at('40 days', 1), 'renew', 'k', 'req', 'PENDING', now() + interval '1 day'),
                       (id_at('2 days', 2), 'old', 'k', 'req', 'COMPLETED', now()),
                       (id_at('2 days', 3), 'other', 'l', NULL, 'PENDING', now()),
                       (id_at('1 h', 4), 'mail', 'k', 'req', 'COMPLETED', now())""");

        assertThat(tree(find("k"))).containsExactly("renew", "mail");
        assertThat(find("req").verdict()).endsWith("none stuck: 1 scheduled.");
        assertThat(search(Duration.ZERO).find("k", LAST_DAY, false).coverage().gaps())
                .anyMatch(gap -> gap.contains("older commands that still wait"));
    }

    @Test
    void neverSaysNotFoundForWhatItCouldNotRead() throws SQLException {
        commands("command_name, ordering_key, status", "VALUES ('mail', 'k', 'COMPLETED')");
        assertThat(find("k").verdict()).isEqualTo("1 row in the searched time, all done.");

        Story hurried = search(Duration.ZERO).find("k", LAST_DAY, false);
        assertThat(hurried.verdict()).contains("could not look");
        assertThat(hurried.coverage().gaps()).anyMatch(gap -> gap.startsWith("The time ran out"));

        config = config.of(List.of(source("absent"), config.source()));
        assertThat(find("other").verdict()).contains("could not look");
        assertThat(find("k").verdict()).contains("incomplete");
        assertThat(find("k").coverage().lacksServer()).isTrue();
        assertThat(search().list(named("none", Optional.empty()), LAST_DAY, 1).whenEmpty())
                .contains("could not look");
    }

    @Test
    void findsEventsWithoutARowBehindManyNewerOnes() {
        kafka.write(IntStream.range(0, 3_000).mapToObj(this::emitted).toList());

        assertThat(find("key-7").lines()).map(Story.Line::id).containsExactly(TableFixture.id(7), TableFixture.id(8));
        assertThat(find("absent").coverage().describe(ZoneOffset.UTC)).contains("once the engine has captured it");
        assertThat(search(Duration.ZERO)
                        .find(TableFixture.id(7), LAST_DAY, false)
                        .coverage()
                        .gaps())
                .anyMatch(gap -> gap.contains("before Kafka had returned"));
        assertThat(IntStream.range(0, 4))
                .allSatisfy(n -> assertThat(find("req-" + n).lines())
                        .map(Story.Line::state)
                        .containsExactly(RowState.UNROUTED));
    }

    @Test
    void masksSecretsInErrorsEvenIfThePayloadIsTooLargeToRead() throws SQLException {
        config = config.with(new RedactConfig(Map.of(), Map.of("*", List.of("card")), RedactConfig.Scrub.NEVER));
        commands(
                "command_name, ordering_key, status, last_error, payload",
                "SELECT 'pay' || n, 'k', 'DEAD', 'bad s3cret', json_build_object('card', 's3cret', 'x', repeat('x', n * 300000)) FROM generate_series(0, 1) n");

        assertThat(find("k").toString()).contains("bad [redacted]", "pay1").doesNotContain("s3cret");
    }

    /** A large table is read by its ids where they allow it, and otherwise by its pages. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT 1",
                "DROP INDEX tailrace.tailrace_command_id",
                "UPDATE tailrace.internal_command SET id = gen_random_uuid() WHERE attempts % 100 = 0"
            })
    @Tag("long")
    void listsEachRowOfTheWindowOnce(String change) throws SQLException {
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, attempts, created_at, payload)
                SELECT CASE n WHEN 10 THEN 'ffffffff-0000-4000-8000-000000000000' ELSE id_at(age, n) END,
                       CASE WHEN n % 10 = 0 THEN 'mail.send' ELSE 'other' END, n, now() - age, to_json(repeat('x', 100))
                FROM generate_series(1, 130000) n,
                     LATERAL (SELECT n / 70 * interval '1 s' + (n > 120000)::int * interval '2 days') AS aged (age)""", change);

        List<ListedRow> all = new ArrayList<>();
        Optional<String> cursor = Optional.empty();
        do {
            RowList page = search().list(named("mail.*", cursor), LAST_DAY, 5_502);
            assertThat(page.gaps()).isEmpty();
            all.addAll(page.rows());
            cursor = page.next();
        } while (cursor.isPresent());

        assertThat(all).isSortedAccordingTo(ListedRow.NEWEST_FIRST);
        assertThat(all.stream().map(ListedRow::attempts).sorted().toList())
                .isEqualTo(
                        IntStream.rangeClosed(1, 12_000).mapToObj(n -> 10 * n).toList());
        assertThat(search(Duration.ZERO)
                        .list(named("none", Optional.empty()), LAST_DAY, 1)
                        .gaps())
                .singleElement()
                .asString()
                .contains(change.equals("SELECT 1") ? "Search a shorter time" : "The whole table must be read");
    }

    /** One pass finds the slices, and one reads them. */
    @ParameterizedTest
    @ValueSource(ints = {25_000, 250_000})
    @Tag("long")
    void readsEachRowAtMostTwiceWithoutStatistics(int rows) throws SQLException {
        commands(
                "id, command_name",
                "SELECT id_at(n * interval '10 ms', n), 'mail' FROM generate_series(1, %s) n".formatted(rows));

        long reads = ReadCounts.during(
                stack,
                "tailrace.internal_command",
                () -> assertThat(search().list(named("none", Optional.empty()), LAST_DAY, 1)
                                .gaps())
                        .isEmpty());

        assertThat(reads).isLessThan(2L * rows + 100);
    }

    @Test
    @Tag("long")
    void readsEachPartitionOfAnOutboxWithAnyDates() throws SQLException {
        stack.execute(
                "ALTER TABLE tailrace.outbox RENAME TO plain",
                "CREATE TABLE tailrace.outbox (LIKE tailrace.plain INCLUDING ALL) PARTITION BY RANGE (occurred_at)",
                "CREATE TABLE early PARTITION OF tailrace.outbox FOR VALUES FROM (MINVALUE) TO ('2020-01-01')",
                "CREATE TABLE late PARTITION OF tailrace.outbox DEFAULT",
                "GRANT SELECT ON tailrace.outbox TO " + stack.namespace(),
                "INSERT INTO tailrace.outbox (event_name, ordering_key, occurred_at) VALUES ('a.dated', 'k', '-infinity'), ('a.plain', 'k', now())",
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, occurred_at) VALUES (gen_random_uuid(), 'a.far', 'k', 'infinity')");

        assertThat(tree(find("k"))).containsExactlyInAnyOrder("a.dated", "a.plain", "a.far");
    }

    private void commands(String columns, String rows) throws SQLException {
        stack.execute("INSERT INTO tailrace.internal_command (%s) %s".formatted(columns, rows));
    }

    private ProducerRecord<byte[], byte[]> emitted(int n) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, TableFixture.id(n))
                .put(HeaderName.CE_TYPE, "sales.paid")
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .put(HeaderName.CE_PARTITIONKEY, "key-" + n)
                .put(HeaderName.CE_CORRELATIONID, "req-" + n)
                .putIfPresent(HeaderName.CE_CAUSATIONID, n == 8 ? TableFixture.id(7) : null)
                .build();
        return new ProducerRecord<>(
                config.topicNames().rawEvents(),
                null,
                Bytes.utf8("key-" + n).array(),
                new byte[0],
                KafkaHeaders.toKafka(headers));
    }

    private Story find(String text) {
        return search().find(text, LAST_DAY, false);
    }

    private RowSearch search() {
        return search(Duration.ofMinutes(5));
    }

    private RowSearch search(Duration timeLimit) {
        return new RowSearch(
                new RowTracer(config, new DeadLetterAdmin(config), OperatorDatabase::new),
                Clock.systemUTC(),
                timeLimit);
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

    private static RowList.Filter named(String name, Optional<String> after) {
        return new RowList.Filter(
                Optional.empty(), Optional.of(name), Optional.empty(), Optional.empty(), Optional.empty(), after);
    }

    private static TimeWindow since(Duration age) {
        return new TimeWindow(Instant.now().minus(age), Instant.MAX);
    }

    private static List<String> tree(Story story) {
        assertThat(story.coverage().gaps()).isEmpty();
        return story.lines().stream()
                .map(line -> " ".repeat(line.depth()) + line.title())
                .toList();
    }
}
