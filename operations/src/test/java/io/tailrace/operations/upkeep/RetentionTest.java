package io.tailrace.operations.upkeep;

import static io.tailrace.operations.Tables.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.ParkedRows;
import io.tailrace.operations.Tables;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import io.tailrace.operations.upkeep.EngineRead.Mark;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which rows and dead letters retention deletes. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class RetentionTest {

    private static final String AS_BEFORE_THE_UPGRADE = "DELETE FROM tailrace.dated_event";
    private static final Duration NEVER = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Waiting WAITING = Waiting.unless(new CountDownLatch(1));

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    private Stack stack;
    private Tables tables;
    private ParkedRows parked;

    @BeforeEach
    void tables(Stack stack) throws Exception {
        this.stack = stack;
        tables = Tables.on(stack);
        parked = new ParkedRows(tables.config);
    }

    @Test
    void purgesConfirmedFinishedRowsThatHaveNoDeadLetter() throws Exception {
        tables.event(1, "8 days");
        tables.event(2, "6 days");
        tables.event(3, "8 days");
        parked.park(Topics.EVENTS, id(3), "k", "omitted", "");
        tables.command(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        tables.command(12, "CANCELLED", "8 days", "'infinity'");
        tables.command(13, "CANCELLED", "8 days", "now() + interval '1 day'");
        tables.command(14, "COMPLETED", "6 days", "now() - interval '8 days'");
        tables.command(15, "PENDING", null, "now() - interval '8 days'");
        tables.delivery(21, "31 days");
        tables.delivery(22, "8 days");
        // More rows than one batch.
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.many', now() - interval '8 days' FROM generate_series(1, 2500)");
        stack.execute(AS_BEFORE_THE_UPGRADE);
        long before = tables.rows().size();
        TailraceConfig week = tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ofDays(30), NEVER));
        try (Upkeep upkeep = clearing(week)) {
            await().atMost(PATIENCE).until(() -> gauge("on.duty") == 1);
            SimpleMeterRegistry idle = new SimpleMeterRegistry();
            try (Upkeep second = clearing(week, idle)) {
                assertThat((long) tables.rows().size())
                        .as("the engine has not read the rows")
                        .isEqualTo(before);
                try (Tables.Reading engine = tables.reading()) {
                    await().atMost(PATIENCE).until(() -> tables.rows().equals(Set.of(2, 3, 13, 14, 15, 22)));
                }
                assertThat(idle.get("tailrace.upkeep.on.duty").gauge().value()).isZero();
                assertThat(idle.find("tailrace.upkeep.purged.rows").counters()).isEmpty();
            }
            await().atMost(PATIENCE)
                    .until(() -> counter("purged.rows", "table", "outbox") == 2501
                            && counter("purged.rows", "table", "internal_command") == 2
                            && counter("purged.rows", "table", "delivery") == 1);
        }
    }

    /** Short statements with delays between them keep the purge from slowing the application. */
    @Test
    void deletesInBatchesWithDelaysAndStopsOnShutdown() throws Exception {
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.many', now() - interval '8 days' FROM generate_series(1, 2500)");
        stack.execute(AS_BEFORE_THE_UPGRADE);
        DoneRows events = DoneRows.ofEvents(TableNames.DEFAULT);
        Duration week = Duration.ofDays(7);
        List<Integer> left = new ArrayList<>();
        Waiting twice = time -> {
            assertThat(time).isEqualTo(Duration.ofMillis(10));
            left.add(rowsNow());
            return left.size() < 2;
        };
        try (Connection upkeep = stack.connect()) {
            Mark read = read(new EngineRead(tables.config.slot()), upkeep);
            assertThat(events.delete(upkeep, week, read, Set.of(), twice)).isEqualTo(2_000);
            assertThat(left).as("each batch is committed").isEqualTo(List.of(1_500, 500));
            assertThat(events.delete(upkeep, week, read, Set.of(), WAITING)).isEqualTo(500);
        }
        assertThat(rowsNow()).isZero();
    }

    /** A trigger or a foreign key of the application may make each row slow. */
    @Test
    void reducesBatchSizeAfterTimeout() throws Exception {
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.slow', now() - interval '8 days' FROM generate_series(1, 100)");
        stack.execute(AS_BEFORE_THE_UPGRADE);
        mostAtOnce(30);
        DoneRows events = DoneRows.ofEvents(TableNames.DEFAULT);
        try (Connection upkeep = stack.connect()) {
            Mark read = read(new EngineRead(tables.config.slot()), upkeep);
            assertThat(events.delete(upkeep, Duration.ofDays(7), read, Set.of(), WAITING))
                    .isEqualTo(100);
        }
    }

    @Test
    void failedPurgeKeepsOverdueGaugesAndReleasesLock() throws Exception {
        tables.event(1, "8 days");
        mostAtOnce(0);
        TailraceConfig week = tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, NEVER));
        Rhythm once = new Rhythm(Duration.ZERO, NEVER, NEVER, Duration.ZERO, NEVER);
        try (Tables.Reading engine = tables.reading();
                Upkeep upkeep = new Upkeep(week, once, registry, Clock.systemUTC())) {
            upkeep.start();
            await().atMost(PATIENCE).until(() -> counter("failures", "task", "retention") == 1);
            // Closing waits for the failure handling to finish.
            upkeep.close();
            assertThat(gauge("overdue.rows")).isZero();
        }
        try (Connection free = stack.connect()) {
            assertThat(new CleanUpTurn(TableNames.DEFAULT).in(free, PATIENCE, WAITING, () -> true))
                    .isPresent();
        }
    }

    /** Makes a DELETE of more rows fail like a statement timeout. */
    private void mostAtOnce(int rows) throws SQLException {
        stack.execute(
                """
                CREATE FUNCTION public.most_at_once() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    IF (SELECT count(*) FROM gone) > %d THEN RAISE query_canceled; END IF;
                    RETURN NULL;
                END $$""".formatted(rows),
                "CREATE TRIGGER slow AFTER DELETE ON tailrace.outbox REFERENCING OLD TABLE AS gone"
                        + " FOR EACH STATEMENT EXECUTE FUNCTION public.most_at_once()");
    }

    @Test
    void missingPrivilegeOnOnePartitionDoesNotBlockOthers() throws Exception {
        stack.execute("CREATE SCHEMA parted");
        stack.execute(
                "CREATE TABLE parted.outbox (id uuid, occurred_at timestamptz) PARTITION BY LIST (id)",
                "CREATE VIEW parted.event_insert_time AS TABLE tailrace.dated_event");
        for (int n = 1; n <= 2; n++) {
            stack.execute(
                    "CREATE TABLE parted.part_%s PARTITION OF parted.outbox FOR VALUES IN ('%s')".formatted(n, id(n)));
            stack.execute("INSERT INTO parted.outbox VALUES ('%s', now() - interval '8 days')".formatted(id(n)));
        }
        String cleaner = "cleaner_" + stack.namespace();
        stack.execute("CREATE ROLE " + cleaner);
        stack.execute("GRANT USAGE ON SCHEMA parted TO " + cleaner);
        stack.execute(
                "GRANT SELECT, UPDATE, DELETE ON parted.outbox, parted.event_insert_time, parted.part_2 TO " + cleaner);
        DoneRows events = DoneRows.ofEvents(new TableNames("parted", "outbox", "internal_command"));
        try (Connection upkeep = stack.connect()) {
            Mark read = read(new EngineRead(tables.config.slot()), upkeep);
            upkeep.createStatement().execute("SET ROLE " + cleaner);

            assertThatThrownBy(() -> events.delete(upkeep, Duration.ofDays(7), read, Set.of(), WAITING))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("GRANT SELECT, UPDATE, DELETE ON parted.part_1 TO");
        }
        assertThat(tables.text("SELECT string_agg(tableoid::regclass::text, ',') FROM parted.outbox"))
                .isEqualTo("parted.part_1");
        stack.execute("DROP SCHEMA parted CASCADE");
        stack.execute("DROP ROLE " + cleaner);
    }

    private int rowsNow() {
        try {
            return Integer.parseInt(tables.text("SELECT count(*) FROM tailrace.outbox"));
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void upkeepAndManualPurgeWaitForPurgeLock() throws Exception {
        tables.command(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        CommandPurge purge = new CommandPurge(tables.config);
        Duration week = Duration.ofDays(7);
        CleanUpTurn turn = new CleanUpTurn(TableNames.DEFAULT);
        TailraceConfig retention = tables.config.with(new RetentionConfig(week, Duration.ZERO, NEVER));
        try (Tables.Reading engine = tables.reading();
                Connection other = stack.connect();
                Connection free = stack.connect()) {
            turn.in(other, PATIENCE, WAITING, () -> {
                assertThatThrownBy(() -> purge.purge(Optional.empty(), week, false, Duration.ZERO))
                        .isInstanceOf(OperationFailed.class)
                        .hasMessageContaining("try again later");
                assertThat(purge.purge(Optional.empty(), week, true, Duration.ZERO))
                        .contains(1L);
                try (Upkeep upkeep = clearing(retention)) {
                    // Wait until upkeep has tried the lock several times.
                    Set<String> asked = new HashSet<>();
                    await().atMost(PATIENCE).until(() -> {
                        asked.add(tables.text("SELECT max(query_start) FROM pg_stat_activity"
                                + " WHERE application_name = 'tailrace upkeep' AND datname = current_database()"
                                + " AND query LIKE '%pg_try_advisory_lock%'"));
                        return asked.size() > 4;
                    });
                    assertThat(tables.rows()).isEqualTo(Set.of(11));
                }
                return true;
            });
            assertThat(turn.in(free, Duration.ZERO, WAITING, () -> true))
                    .as("the lock was released")
                    .isPresent();
            assertThat(purge.purge(Optional.empty(), week, false)).contains(1L);
        }
    }

    /** A row can have an old timestamp and still commit late. */
    @Test
    void keepsRowsThatEngineHasNotRead() throws Exception {
        DoneRows events = DoneRows.ofEvents(TableNames.DEFAULT);
        EngineRead engine = new EngineRead(tables.config.slot());
        Duration week = Duration.ofDays(7);
        try (Connection upkeep = stack.connect();
                Connection late = stack.connect()) {
            late.setAutoCommit(false);
            late.createStatement()
                    .execute("INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES ('" + id(1)
                            + "', 'a.late', now() - interval '9 days')");
            late.createStatement().execute(AS_BEFORE_THE_UPGRADE);
            tables.event(2, "9 days");
            assertThat(engine.all(upkeep, Duration.ofMillis(1), WAITING))
                    .as("the engine has read nothing")
                    .isEmpty();
            Mark whileItWasOpen = read(engine, upkeep);
            late.commit();
            tables.event(3, "9 days");

            events.delete(upkeep, week, whileItWasOpen, Set.of(), WAITING);

            assertThat(tables.rows()).contains(1, 3);
            assertThat(events.count(upkeep, week, read(engine, upkeep), WAITING))
                    .isEqualTo(tables.rows().size());
            events.delete(upkeep, week, read(engine, upkeep), Set.of(), WAITING);
            assertThat(tables.rows()).isEmpty();
        }
    }

    private Mark read(EngineRead engine, Connection connection) throws Exception {
        try (Tables.Reading reading = tables.reading()) {
            return engine.all(connection, PATIENCE, WAITING).orElseThrow();
        }
    }

    @Test
    void expiryCancelsRowRemovesLetterAndRequestsScrub() throws Exception {
        for (int n : List.of(11, 12, 13)) {
            tables.command(n, "DEAD", null, "now() - interval '40 days'");
            tables.set(n, "announced_at = now(), failed_at = now() - interval '31 days'");
        }
        tables.set(12, "failed_at = now() - interval '29 days'");
        tables.command(14, "PENDING", null, "now() + interval '1 day'");
        Duration old = Duration.ofDays(31);
        parked.parkLongAgo(Topics.COMMANDS, id(11), "k", old);
        parked.parkLongAgo(Topics.COMMANDS, id(12), "k", Duration.ofDays(29));
        // 13 has no dead letter; 14 was requeued, but the router has not processed that yet.
        parked.parkLongAgo(Topics.COMMANDS, id(14), "k", old);
        parked.parkLongAgo(Topics.EVENTS, id(1), null, old);
        parked.parkLongAgo(Topics.EVENTS, id(2), null, Duration.ofDays(29));
        TailraceConfig month = tables.config
                .with(new RedactConfig(
                        Map.of("sales.*", List.of("card")),
                        Map.of("sales.*", List.of("card")),
                        RedactConfig.Scrub.ON_DONE))
                .with(new RetentionConfig(Duration.ZERO, Duration.ofDays(30), NEVER));
        try (Upkeep upkeep = clearing(month)) {
            await().atMost(PATIENCE).until(() -> tables.column(13, "status").equals("CANCELLED"));
        }
        assertThat(tables.column(11, "status")).isEqualTo("CANCELLED");
        assertThat(tables.column(11, "completed_at > now() - interval '1 minute'"))
                .isEqualTo("t");
        assertThat(tables.column(12, "status")).isEqualTo("DEAD");
        assertThat(tables.column(14, "status")).isEqualTo("PENDING");
        assertThat(letters(Topics.COMMANDS)).isEqualTo(Set.of(id(12), id(14)));
        assertThat(letters(Topics.EVENTS)).isEqualTo(Set.of(id(2)));
        assertThat(doneNotes(Topics.COMMANDS)).containsExactly(id(11));
        assertThat(doneNotes(Topics.EVENTS)).containsExactly(id(1));
        assertThat(counter("expired.letters", "x", Topics.COMMANDS)).isEqualTo(1);
    }

    /** A replay needs both the event and its inbox row. */
    @Test
    void keepsEventAndInboxRowUntilSubscriptionLetterExpires() throws Exception {
        TailraceConfig billing =
                tables.config.subscribing(List.of(new SubscriptionConfig("billing", List.of("a.thing"))));
        parked = new ParkedRows(billing);
        for (int n : List.of(1, 2)) {
            tables.event(n, "40 days");
            tables.deadDelivery("billing", n, "40 days");
        }
        parked.parkLongAgo("billing", id(1), "k", Duration.ofDays(31));
        parked.parkLongAgo("billing", id(2), "k", Duration.ofDays(29));
        // Rows 3 and 4 have no dead letter; only row 3 is old enough to purge.
        tables.deadDelivery("billing", 3, "31 days");
        tables.deadDelivery("billing", 4, "29 days");
        try (Tables.Reading engine = tables.reading();
                Upkeep upkeep =
                        clearing(billing.with(new RetentionConfig(Duration.ofDays(7), Duration.ofDays(30), NEVER)))) {
            await().atMost(PATIENCE).until(() -> counter("purged.rows", "table", "delivery") > 0);
        }
        assertThat(letters("billing")).isEqualTo(Set.of(id(2)));
        assertThat(counter("expired.letters", "x", "billing")).isEqualTo(1);
        // Event 1 is purged. Its inbox row is cancelled and kept for the retention time.
        assertThat(tables.rows()).isEqualTo(Set.of(1, 2, 4));
        assertThat(tables.text("SELECT count(*) FROM tailrace.outbox")).isEqualTo("1");
        assertThat(tables.ofDelivery(1, "status")).isEqualTo("CANCELLED");
        assertThat(tables.ofDelivery(2, "status")).isEqualTo("DEAD");
        assertThat(doneNotes(Topics.EVENTS)).as("no secrets to scrub").isEmpty();

        assertThat(new DeadLetters(billing)
                        .discard("billing", Set.of(id(2)), new Replay.Order("r", "somebody", false))
                        .count(Replay.Outcome.CLEARED))
                .isEqualTo(1);
        assertThat(tables.ofDelivery(2, "concat(status, turn)")).isEqualTo("CANCELLED3");
    }

    private List<String> doneNotes(String x) {
        return stack.reader().read(tables.config.topicNames().retry(x)).stream()
                .filter(note -> "done".equals(TopicReader.header(note, "tailrace-kind")))
                .map(note -> String.valueOf(TopicReader.header(note, "ce_id")))
                .toList();
    }

    private Set<String> letters(String x) {
        return new DeadLetters(tables.config)
                .list(x, Selection.ALL).stream().map(DeadLetter::rowId).collect(Collectors.toSet());
    }

    private Upkeep clearing(TailraceConfig config) {
        return clearing(config, registry);
    }

    private static Upkeep clearing(TailraceConfig config, SimpleMeterRegistry registry) {
        Upkeep upkeep =
                new Upkeep(config, new Rhythm(NEVER, NEVER, NEVER, Duration.ZERO, NEVER), registry, Clock.systemUTC());
        upkeep.start();
        return upkeep;
    }

    private double gauge(String name) {
        return registry.get("tailrace.upkeep." + name).gauge().value();
    }

    private double counter(String name, String tag, String value) {
        var counter = registry.find("tailrace.upkeep." + name).tag(tag, value).counter();
        return counter == null ? 0 : counter.count();
    }
}
