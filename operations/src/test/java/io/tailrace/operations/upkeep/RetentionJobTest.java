package io.tailrace.operations.upkeep;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.operations.progress.EngineProgress.ReadHorizon;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.postgres.Sql;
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
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests which rows and dead letters retention deletes. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class RetentionJobTest {

    private static final String DELETE_INSERT_TIMES = "DELETE FROM tailrace.dated_event";
    private static final Duration NEVER = Duration.ofHours(1);
    private static final Duration WEEK = Duration.ofDays(7);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final StopSignal NO_STOP = new StopSignal();

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    private Stack stack;
    private TableFixture tables;
    private DeadLetterFixture dlq;

    @BeforeEach
    void tables(Stack stack) throws Exception {
        this.stack = stack;
        tables = TableFixture.on(stack);
        dlq = new DeadLetterFixture(tables.config);
    }

    @Test
    void purgesConfirmedFinishedRowsThatHaveNoDeadLetter() throws Exception {
        tables.insertEvent(1, "8 days");
        tables.insertEvent(2, "6 days");
        tables.insertEvent(3, "8 days");
        dlq.add(Topics.EVENTS, id(3), "k", "omitted", "");
        tables.insertCommand(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        tables.insertCommand(12, "CANCELLED", "8 days", "'infinity'");
        tables.insertCommand(13, "CANCELLED", "8 days", "now() + interval '1 day'");
        tables.insertCommand(14, "COMPLETED", "6 days", "now() - interval '8 days'");
        tables.insertCommand(15, "PENDING", null, "now() - interval '8 days'");
        tables.insertCompletedInbox(21, "31 days");
        tables.insertCompletedInbox(22, "8 days");
        stack.execute("""
                INSERT INTO tailrace.run_log SELECT *, 1, 0, 0, ARRAY[now()], '{failed}' FROM (
                    SELECT 'commands', id, created_at FROM tailrace.internal_command
                    UNION ALL SELECT subscription, event_id, created_at FROM tailrace.delivery) rows""");
        // Of these received records, only the one whose event every table has forgotten may go.
        stack.execute("INSERT INTO tailrace.erased_event (id) VALUES ('%s')".formatted(id(23)));
        for (int event : List.of(2, 21, 22, 23)) {
            stack.execute("""
                    INSERT INTO tailrace.inbound_record (id, event_id, digest, ordinal, received_at, topic, event_name, outcome)
                    VALUES ('%1$s', '%1$s', '%1$s', 0, now() - interval '31 days', 't', 'a.b', 'stored')""".formatted(id(event)));
        }
        // Only the correction whose inbox row is purged may go.
        stack.execute("""
                INSERT INTO tailrace.corrected_payload
                SELECT event_id, subscription, 'a.b', 'application/json', '{}', now() - interval '40 days' FROM tailrace.delivery""");
        // More rows than one batch.
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.many', now() - interval '8 days' FROM generate_series(1, 2500)");
        stack.execute(DELETE_INSERT_TIMES);
        long before = tables.rows().size();
        TailraceConfig week = tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ofDays(30), NEVER));
        try (Upkeep upkeep = startRetention(week)) {
            await().atMost(TIMEOUT).until(() -> gauge("active") == 1);
            SimpleMeterRegistry idle = new SimpleMeterRegistry();
            try (Upkeep second = startRetention(week, idle)) {
                assertThat((long) tables.rows().size())
                        .as("the engine has not read the rows")
                        .isEqualTo(before);
                try (TableFixture.SlotAdvancer engine = tables.startAdvancer()) {
                    await().atMost(TIMEOUT).until(() -> tables.rows().equals(Set.of(2, 3, 13, 14, 15, 22)));
                }
                assertThat(idle.get("tailrace.upkeep.active").gauge().value()).isZero();
                assertThat(idle.find("tailrace.upkeep.purged.rows").counters()).isEmpty();
            }
            await().atMost(TIMEOUT)
                    .until(() -> counter("purged.rows", "table", "outbox") == 2501
                            && counter("purged.rows", "table", "internal_command") == 2
                            && counter("purged.rows", "table", "inbound_record") == 1
                            && counter("purged.rows", "table", "corrected_payload") == 1
                            && counter("purged.rows", "table", "delivery") == 1);
            try (Connection connection = stack.connect()) {
                await().atMost(TIMEOUT)
                        .until(() -> Sql.list(
                                        connection,
                                        "SELECT id FROM tailrace.run_log ORDER BY 1",
                                        row -> row.getString(1))
                                .equals(List.of(id(13), id(14), id(15), id(22))));
            }
        }
    }

    @Test
    void warnsOfAPublicationWhoseSubscriberAPurgeWouldStop() throws Exception {
        stack.execute("CREATE PUBLICATION listed FOR TABLE tailrace.outbox");
        TailraceConfig keeping = tables.config.with(new RetentionConfig(Duration.ZERO, Duration.ZERO, NEVER));
        Logger logger = (Logger) LoggerFactory.getLogger(RetentionJob.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (Upkeep upkeep = startRetention(keeping)) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(List.copyOf(log.list))
                            .anyMatch(line -> line.getFormattedMessage().contains("ALTER PUBLICATION listed ADD")));
        } finally {
            logger.detachAppender(log);
        }
    }

    /** Short statements with delays between them keep the purge from slowing the application. */
    @Test
    void deletesInBatchesWithDelaysAndStopsOnShutdown() throws Exception {
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.many', now() - interval '8 days' FROM generate_series(1, 2500)");
        stack.execute(DELETE_INSERT_TIMES);
        RowPurger events = RowPurger.ofEvents(TableNames.DEFAULT);
        List<Integer> left = new ArrayList<>();
        StopSignal twice = new StopSignal() {
            @Override
            public boolean sleep(Duration time) {
                assertThat(time).isEqualTo(Duration.ofMillis(10));
                left.add(countEvents());
                return left.size() < 2;
            }
        };
        try (Connection upkeep = stack.connect()) {
            ReadHorizon horizon = awaitHorizon(new EngineProgress(tables.config), upkeep);
            assertThat(events.delete(upkeep, WEEK, horizon, Set.of(), twice)).isEqualTo(2_000);
            assertThat(left).as("each batch is committed").isEqualTo(List.of(1_500, 500));
            assertThat(events.delete(upkeep, WEEK, horizon, Set.of(), NO_STOP)).isEqualTo(500);
        }
        assertThat(countEvents()).isZero();
    }

    /** A trigger or a foreign key of the application may make each row slow. */
    @Test
    void reducesBatchSizeAfterTimeout() throws Exception {
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.slow', now() - interval '8 days' FROM generate_series(1, 100)");
        stack.execute(DELETE_INSERT_TIMES);
        limitDeleteSize(30);
        RowPurger events = RowPurger.ofEvents(TableNames.DEFAULT);
        try (Connection upkeep = stack.connect()) {
            ReadHorizon horizon = awaitHorizon(new EngineProgress(tables.config), upkeep);
            assertThat(events.delete(upkeep, WEEK, horizon, Set.of(), NO_STOP)).isEqualTo(100);
        }
    }

    @Test
    void failedPurgeKeepsOverdueGaugesAndReleasesLock() throws Exception {
        tables.insertEvent(1, "8 days");
        limitDeleteSize(0);
        TailraceConfig week = tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, NEVER));
        Rhythm once = new Rhythm(Duration.ZERO, NEVER, NEVER, Duration.ZERO, NEVER);
        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Upkeep upkeep = new Upkeep(week, once, registry, Clock.systemUTC())) {
            upkeep.start();
            await().atMost(TIMEOUT).until(() -> counter("failures", "task", "retention") == 1);
            // Closing waits for the failure handling to finish.
            upkeep.close();
            assertThat(gauge("overdue.rows")).isZero();
        }
        try (Connection free = stack.connect()) {
            assertThat(new PurgeLock(TableNames.DEFAULT).withLock(free, TIMEOUT, NO_STOP, () -> true))
                    .isPresent();
        }
    }

    /** Makes a DELETE of more rows fail like a statement timeout. */
    private void limitDeleteSize(int rows) throws SQLException {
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
                "CREATE TABLE parted.outbox (id uuid, occurred_at timestamptz, event_name text) PARTITION BY LIST (id)",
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
        stack.execute(
                "CREATE TABLE parted.delivery (LIKE tailrace.delivery)", "GRANT SELECT ON parted.delivery TO PUBLIC");
        RowPurger events = RowPurger.ofEvents(new TableNames("parted", "outbox", "internal_command"));
        try (Connection upkeep = stack.connect()) {
            ReadHorizon horizon = awaitHorizon(new EngineProgress(tables.config), upkeep);
            upkeep.createStatement().execute("SET ROLE " + cleaner);

            assertThatThrownBy(() -> events.delete(upkeep, WEEK, horizon, Set.of(), NO_STOP))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("GRANT SELECT, UPDATE, DELETE ON parted.part_1 TO");
        }
        assertThat(tables.query("SELECT string_agg(tableoid::regclass::text, ',') FROM parted.outbox"))
                .isEqualTo("parted.part_1");
        stack.execute("DROP SCHEMA parted CASCADE");
        stack.execute("DROP ROLE " + cleaner);
    }

    private int countEvents() {
        try {
            return Integer.parseInt(tables.query("SELECT count(*) FROM tailrace.outbox"));
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void upkeepAndManualPurgeWaitForPurgeLock() throws Exception {
        tables.insertCommand(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        CommandPurge purge = new CommandPurge(tables.config);
        PurgeLock lock = new PurgeLock(TableNames.DEFAULT);
        TailraceConfig retention = tables.config.with(new RetentionConfig(WEEK, Duration.ZERO, NEVER));
        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Connection other = stack.connect();
                Connection free = stack.connect()) {
            lock.withLock(other, TIMEOUT, NO_STOP, () -> {
                assertThatThrownBy(() -> purge.purge(Optional.empty(), WEEK, false, Duration.ZERO))
                        .isInstanceOf(OperationFailedException.class)
                        .hasMessageContaining("try again later");
                assertThat(purge.purge(Optional.empty(), WEEK, true, Duration.ZERO))
                        .contains(1L);
                try (Upkeep upkeep = startRetention(retention)) {
                    // Wait until upkeep has tried the lock several times.
                    Set<String> tries = new HashSet<>();
                    await().atMost(TIMEOUT).until(() -> {
                        tries.add(tables.query("SELECT max(query_start) FROM pg_stat_activity"
                                + " WHERE application_name = 'tailrace upkeep' AND datname = current_database()"
                                + " AND query LIKE '%pg_try_advisory_lock%'"));
                        return tries.size() > 4;
                    });
                    assertThat(tables.rows()).isEqualTo(Set.of(11));
                }
                return true;
            });
            assertThat(lock.withLock(free, Duration.ZERO, NO_STOP, () -> true))
                    .as("the lock was released")
                    .isPresent();
            assertThat(purge.purge(Optional.empty(), WEEK, false)).contains(1L);
        }
    }

    /** A row can have an old timestamp and still commit late. */
    @Test
    void keepsRowsThatEngineHasNotRead() throws Exception {
        RowPurger events = RowPurger.ofEvents(TableNames.DEFAULT);
        EngineProgress engine = new EngineProgress(tables.config);
        try (Connection upkeep = stack.connect();
                Connection late = stack.connect()) {
            late.setAutoCommit(false);
            late.createStatement()
                    .execute("INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES ('" + id(1)
                            + "', 'a.late', now() - interval '9 days')");
            late.createStatement().execute(DELETE_INSERT_TIMES);
            tables.insertEvent(2, "9 days");
            assertThat(engine.awaitConfirmed(upkeep, Duration.ofMillis(1), NO_STOP))
                    .as("the engine has read nothing")
                    .isEmpty();
            ReadHorizon whileItWasOpen = awaitHorizon(engine, upkeep);
            late.commit();
            tables.insertEvent(3, "9 days");

            events.delete(upkeep, WEEK, whileItWasOpen, Set.of(), NO_STOP);

            assertThat(tables.rows()).contains(1, 3);
            assertThat(events.count(upkeep, WEEK, awaitHorizon(engine, upkeep), NO_STOP))
                    .isEqualTo(tables.rows().size());
            events.delete(upkeep, WEEK, awaitHorizon(engine, upkeep), Set.of(), NO_STOP);
            assertThat(tables.rows()).isEmpty();
        }
    }

    private ReadHorizon awaitHorizon(EngineProgress engine, Connection connection) throws Exception {
        try (TableFixture.SlotAdvancer reading = tables.startAdvancer()) {
            return engine.awaitConfirmed(connection, TIMEOUT, NO_STOP).orElseThrow();
        }
    }

    @Test
    void expiryCancelsRowRemovesLetterAndRequestsScrub() throws Exception {
        for (int n : List.of(11, 12, 13)) {
            tables.insertCommand(n, "DEAD", null, "now() - interval '40 days'");
            tables.updateCommand(n, "announced_at = now(), failed_at = now() - interval '31 days'");
        }
        tables.updateCommand(12, "failed_at = now() - interval '29 days'");
        tables.insertCommand(14, "PENDING", null, "now() + interval '1 day'");
        Duration old = Duration.ofDays(31);
        dlq.addAged(Topics.COMMANDS, id(11), "k", old);
        dlq.addAged(Topics.COMMANDS, id(12), "k", Duration.ofDays(29));
        // 13 has no dead letter; 14 was requeued, but the router has not processed that yet.
        dlq.addAged(Topics.COMMANDS, id(14), "k", old);
        dlq.addAged(Topics.EVENTS, id(1), null, old);
        dlq.addAged(Topics.EVENTS, id(2), null, Duration.ofDays(29));
        TailraceConfig month = tables.config
                .with(new RedactConfig(
                        Map.of("sales.*", List.of("card")),
                        Map.of("sales.*", List.of("card")),
                        RedactConfig.Scrub.ON_DONE))
                .with(new RetentionConfig(Duration.ZERO, Duration.ofDays(30), NEVER));
        try (Upkeep upkeep = startRetention(month)) {
            await().atMost(TIMEOUT).until(() -> tables.column(13, "status").equals("CANCELLED"));
        }
        assertThat(tables.column(11, "status")).isEqualTo("CANCELLED");
        assertThat(tables.column(11, "completed_at > now() - interval '1 minute'"))
                .isEqualTo("t");
        assertThat(tables.column(12, "status")).isEqualTo("DEAD");
        assertThat(tables.column(14, "status")).isEqualTo("PENDING");
        assertThat(letters(Topics.COMMANDS)).isEqualTo(Set.of(id(12), id(14)));
        assertThat(letters(Topics.EVENTS)).isEqualTo(Set.of(id(2)));
        assertThat(scrubRequests(Topics.COMMANDS)).containsExactly(id(11));
        assertThat(scrubRequests(Topics.EVENTS)).containsExactly(id(1));
        assertThat(counter("expired.letters", "x", Topics.COMMANDS)).isEqualTo(1);
    }

    /** A replay needs both the event and its inbox row. */
    @Test
    void keepsEventAndInboxRowUntilSubscriptionLetterExpires() throws Exception {
        TailraceConfig billing =
                tables.config.subscribing(List.of(new SubscriptionConfig("billing", List.of("a.thing"))));
        dlq = new DeadLetterFixture(billing);
        for (int n : List.of(1, 2)) {
            tables.insertEvent(n, "40 days");
            tables.insertDeadInbox("billing", n, "40 days");
        }
        dlq.addAged("billing", id(1), "k", Duration.ofDays(31));
        dlq.addAged("billing", id(2), "k", Duration.ofDays(29));
        // Rows 3 and 4 have no dead letter; only row 3 is old enough to purge.
        tables.insertDeadInbox("billing", 3, "31 days");
        tables.insertDeadInbox("billing", 4, "29 days");
        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Upkeep upkeep = startRetention(
                        billing.with(new RetentionConfig(Duration.ofDays(7), Duration.ofDays(30), NEVER)))) {
            await().atMost(TIMEOUT)
                    .until(() -> counter("purged.rows", "table", "delivery") > 0
                            && counter("purged.rows", "table", "outbox") > 0);
        }
        assertThat(letters("billing")).isEqualTo(Set.of(id(2)));
        assertThat(counter("expired.letters", "x", "billing")).isEqualTo(1);
        // Event 1 is purged. Its inbox row is cancelled and kept for the retention time.
        assertThat(tables.rows()).isEqualTo(Set.of(1, 2, 4));
        assertThat(tables.query("SELECT count(*) FROM tailrace.outbox")).isEqualTo("1");
        assertThat(tables.inboxColumn(1, "status")).isEqualTo("CANCELLED");
        assertThat(tables.inboxColumn(2, "status")).isEqualTo("DEAD");
        assertThat(scrubRequests(Topics.EVENTS)).as("no secrets to scrub").isEmpty();

        assertThat(new DeadLetterAdmin(billing)
                        .discard(
                                "billing",
                                DeadLetterFilter.ofRows(Set.of(id(2))),
                                new Replay.OperatorRequest("r", "somebody", false))
                        .count(Replay.Outcome.CLEARED))
                .isEqualTo(1);
        assertThat(tables.inboxColumn(2, "concat(status, turn)")).isEqualTo("CANCELLED3");
    }

    private List<String> scrubRequests(String channel) {
        return stack.reader().read(tables.config.topicNames().retry(channel)).stream()
                .filter(record -> "done".equals(TopicReader.header(record, "tailrace-kind")))
                .map(record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .toList();
    }

    private Set<String> letters(String channel) {
        return new DeadLetterAdmin(tables.config)
                .list(channel, DeadLetterFilter.ALL).stream()
                        .map(DeadLetter::rowId)
                        .collect(Collectors.toSet());
    }

    private Upkeep startRetention(TailraceConfig config) {
        return startRetention(config, registry);
    }

    private static Upkeep startRetention(TailraceConfig config, SimpleMeterRegistry registry) {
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
