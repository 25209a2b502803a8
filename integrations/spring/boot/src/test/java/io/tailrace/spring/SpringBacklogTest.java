package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_COMMITTED;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.spring.BacklogApplication.Action;
import io.tailrace.spring.BacklogApplication.Completion;
import io.tailrace.spring.BacklogApplication.Jobs;
import io.tailrace.spring.BacklogApplication.Run;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Backlogs of commands and events share transactions under Spring's managers, and each row stays on its own.
 * A busy machine may split any group, so a scenario repeats until its rows have shared, and checks every round.
 */
@RealParts
@Tag("long")
class SpringBacklogTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Nested
    class UnderJpa extends Scenarios {
        UnderJpa() {
            super(BacklogApplication.class, BacklogApplication.WithJpa.class);
        }
    }

    @Nested
    class UnderJdbc extends Scenarios {
        UnderJdbc() {
            super(BacklogApplication.class);
        }
    }

    enum Kind {
        COMMAND("internal_command (id, command_name", "internal_command WHERE id"),
        EVENT("outbox (id, event_name", "delivery WHERE event_id");

        final String inserted;
        final String stamped;

        Kind(String inserted, String stamped) {
            this.inserted = inserted;
            this.stamped = stamped;
        }
    }

    record Row(Action action, String key, String tenant, String user) {
        static Row of(Action action) {
            return new Row(action, "order", "north", "ada");
        }

        String context() {
            return tenant + "/" + user;
        }
    }

    /** @param flush the value of {@code synchronous_commit} at the commit */
    record Stored(int id, String tenant, String checkout, String xid, String flush) {}

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Scenarios {
        private final Class<?>[] sources;
        private ConfigurableApplicationContext context;
        private JdbcTemplate jdbc;
        private Jobs jobs;
        private long round;

        Scenarios(Class<?>... sources) {
            this.sources = sources;
        }

        @BeforeAll
        void start(Stack stack, @TempDir Path state) throws SQLException {
            TailraceTemplateTest.migrate(stack);
            stack.execute(BacklogApplication.SCHEMA);
            context = new SpringApplicationBuilder(sources)
                    .web(WebApplicationType.NONE)
                    .properties(
                            "test.url=" + stack.jdbcUrl(),
                            "spring.kafka.bootstrap-servers=" + stack.bootstrapServers(),
                            "tailrace.namespace=" + stack.namespace(),
                            "tailrace.parts=engine,router,executor",
                            "tailrace.topics.partitions=1",
                            "tailrace.executor.workers=1",
                            // All scenarios use one key, and some of their rows die.
                            "tailrace.executor.on-dead-letter=continue",
                            "tailrace.subscriptions.jobs.on-dead-letter=continue",
                            "tailrace.router.state-directory=" + state)
                    .run();
            jdbc = new JdbcTemplate(context.getBean(DataSource.class));
            jobs = context.getBean(Jobs.class);
        }

        @AfterAll
        void stop() {
            jobs.unblocked.release(2);
            context.close();
        }

        @ParameterizedTest
        @EnumSource
        void rowsAloneCommitDurablyWithOrWithoutACallback(Kind kind) {
            List<Row> rows = rows(20, n -> Row.of(n % 10 == 4 ? Action.CALL_BACK : Action.NOTHING));
            List<Stored> effects = drain(kind, "job.alone", rows);

            assertThat(effects).map(Stored::id).isEqualTo(ids(20));
            assertThat(effects).map(Stored::xid).doesNotHaveDuplicates();
            assertThat(effects).map(Stored::flush).containsOnly("on");
            assertThat(jobs.callbacks).containsExactly(committed(4), committed(14));
        }

        @ParameterizedTest
        @EnumSource
        void failingThirdOfFiveUndoesOnlyItself(Kind kind) {
            for (Action failure :
                    List.of(Action.THROW, Action.VIOLATE, Action.MARK_ROLLBACK, Action.VIOLATE_AT_COMMIT)) {
                repeatUntil(() -> {
                    assertThat(drainAround(kind, failure))
                            .as("%s", failure)
                            .map(Stored::id)
                            .containsExactly(0, 1, 3, 4);
                    assertThat(ids(5))
                            .as("%s", failure)
                            .map(id -> attempts(kind, id))
                            .containsExactly(0, 0, 1, 0, 0);
                    return firstXid(1).equals(firstXid(2));
                });
            }
        }

        @ParameterizedTest
        @EnumSource
        void slowThirdOfFiveRunsAgainAlone(Kind kind) {
            repeatUntil(() -> {
                List<Stored> effects = drainAround(kind, Action.TAKE_LONG);

                assertThat(effects).map(Stored::id).isEqualTo(ids(5));
                assertThat(effects)
                        .map(Stored::xid)
                        .containsOnlyOnce(effects.get(2).xid());
                assertThat(ids(5)).map(id -> attempts(kind, id)).containsOnly(0);
                return firstXid(1).equals(firstXid(2));
            });
        }

        @ParameterizedTest
        @EnumSource
        void tenantsAndUsersKeepTheirContextAndEqualEventsTheirRows(Kind kind) {
            List<Row> rows = rows(
                    32,
                    n -> new Row(
                            n % 2 == 0 ? Action.PUBLISH_BY_SPRING : Action.PUBLISH_BY_TEMPLATE,
                            n < 16 ? "order" : "order-" + n,
                            n / 4 % 2 == 0 ? "north" : "south",
                            (n + 2) / 4 % 2 == 0 ? "ada" : "bob"));
            repeatUntil(() -> {
                List<Stored> effects = drain(kind, "job.shared", rows);

                assertContexts(rows, effects);
                for (int id : ids(32)) {
                    String origins =
                            "SELECT tenant_id || '/' || user_id FROM tailrace.outbox WHERE causation_id::text = ?";
                    assertThat(jdbc.queryForList(
                                    origins, String.class, rowId(id).toString()))
                            .containsExactly(rows.get(id).context());
                }
                assertThat(effects).map(Stored::id).containsSubsequence(ids(16));
                return transactions(effects) <= 24;
            });
        }

        @Test
        void commandRunsForTheTenantAndUserThatItsRowHasNow() {
            List<Row> now =
                    rows(6, n -> new Row(Action.NOTHING, "order", n == 2 ? "south" : "north", n == 4 ? "bob" : "ada"));
            regrow(Kind.COMMAND);
            queue(Kind.COMMAND, "job.shared", rows(6, _ -> Row.of(Action.NOTHING)));
            jdbc.update("UPDATE tailrace.internal_command SET tenant_id = 'south' WHERE id = ?", rowId(2));
            jdbc.update("UPDATE tailrace.internal_command SET user_id = 'bob' WHERE id = ?", rowId(4));

            assertContexts(now, unblock());
        }

        @ParameterizedTest
        @EnumSource
        void callbackEndsTheSharingOfItsHandler(Kind kind) {
            regrow(kind);
            queue(kind, "job.calling", rows(8, n -> Row.of(n % 3 == 2 ? Action.CALL_BACK : Action.NOTHING)));
            var log = new ByteArrayOutputStream();
            PrintStream console = System.out;
            System.setOut(new PrintStream(log, true, StandardCharsets.UTF_8));
            List<Stored> effects;
            try {
                effects = unblock();
            } finally {
                System.setOut(console);
            }

            assertThat(effects).map(Stored::id).isEqualTo(ids(8));
            assertThat(jobs.callbacks).containsExactly(committed(2), committed(5));
            assertThat(List.of(effects.get(2), effects.get(5)))
                    .map(Stored::flush)
                    .containsOnly("on");
            assertThat(effects.subList(2, 8)).map(Stored::xid).doesNotHaveDuplicates();
            assertThat(log.toString(StandardCharsets.UTF_8)
                            .lines()
                            .filter(line -> line.contains("asks for shared transactions")))
                    .singleElement()
                    .asString()
                    .contains("Jobs.calling(Job)", "TransactionSynchronization");
        }

        @ParameterizedTest
        @EnumSource
        void separateTransactionSeesTheEarlierRowsOfItsKey(Kind kind) {
            regrow(kind);
            jobs.seenApart.clear();

            List<Stored> effects =
                    drain(kind, "job.reading", rows(8, n -> Row.of(n < 3 ? Action.NOTHING : Action.READ_APART)));

            assertThat(jobs.seenApart).containsExactly(3, 4, 5, 6, 7);
            assertThat(effects).map(Stored::id).isEqualTo(ids(8));
            assertThat(ids(8)).map(id -> attempts(kind, id)).containsOnly(0);
        }

        private void assertContexts(List<Row> rows, List<Stored> effects) {
            assertThat(effects).hasSameSizeAs(rows).allSatisfy(effect -> {
                assertThat(effect.tenant()).isEqualTo(rows.get(effect.id()).tenant());
                assertThat(effect.checkout()).isEqualTo(rows.get(effect.id()).context());
            });
            assertThat(jobs.runs)
                    .allSatisfy(run -> assertThat(run.context())
                            .isEqualTo(rows.get(run.id()).context()));
        }

        private List<Stored> drainAround(Kind kind, Action third) {
            regrow(kind);
            return drain(kind, "job.shared", rows(5, n -> Row.of(n == 2 ? third : Action.NOTHING)));
        }

        /** A failure makes the executor's groups smaller, and each commit larger. */
        private void regrow(Kind kind) {
            repeatUntil(() -> {
                List<Stored> effects = drain(kind, "job.shared", rows(20, _ -> Row.of(Action.NOTHING)));
                assertThat(effects).map(Stored::id).isEqualTo(ids(20));
                return transactions(effects) <= 7;
            });
        }

        private List<Stored> drain(Kind kind, String name, List<Row> rows) {
            queue(kind, name, rows);
            return unblock();
        }

        /** Keeps the only worker busy until the executor has read all rows. */
        private void queue(Kind kind, String name, List<Row> rows) {
            round++;
            jobs.runs.clear();
            jobs.callbacks.clear();
            jdbc.execute("DELETE FROM effect");
            jdbc.execute("INSERT INTO tailrace.%s) VALUES ('%s', 'job.block')".formatted(kind.inserted, rowId(-1)));
            repeatUntil(jobs.blocked::tryAcquire);
            jdbc.execute("INSERT INTO tailrace.%s, payload, ordering_key, tenant_id, user_id) VALUES %s"
                    .formatted(
                            kind.inserted,
                            ids(rows.size()).stream()
                                    .map(id -> values(id, name, rows.get(id)))
                                    .collect(Collectors.joining(", "))));
            repeatUntil(() -> queued() > rows.size());
        }

        private String values(int id, String name, Row row) {
            return "('%s', '%s', '{\"id\": %s, \"action\": \"%s\"}', '%s', '%s', '%s')"
                    .formatted(rowId(id), name, id, row.action(), row.key(), row.tenant(), row.user());
        }

        /** Returns the effects in the order in which they were written. */
        private List<Stored> unblock() {
            jobs.unblocked.release();
            repeatUntil(() -> queued() == 0);
            assertThat(jobs.runs).map(Run::entities).containsOnly(0);
            return jdbc.query(
                    "SELECT id, tenant, checkout, xid, flush FROM effect ORDER BY seq",
                    (row, _) -> new Stored(
                            row.getInt(1), row.getString(2), row.getString(3), row.getString(4), row.getString(5)));
        }

        private double queued() {
            return context.getBean(MeterRegistry.class).find("tailrace.executor.queued").gauges().stream()
                    .mapToDouble(Gauge::value)
                    .sum();
        }

        private int attempts(Kind kind, int id) {
            return Objects.requireNonNull(jdbc.queryForObject(
                    "SELECT attempts FROM tailrace." + kind.stamped + " = ?", Integer.class, rowId(id)));
        }

        private String firstXid(int id) {
            return jobs.runs.stream()
                    .filter(run -> run.id() == id)
                    .findFirst()
                    .orElseThrow()
                    .xid();
        }

        private Completion committed(int id) {
            return new Completion(id, STATUS_COMMITTED, rowId(id), "north/ada");
        }

        private UUID rowId(int id) {
            return new UUID(round, id);
        }
    }

    private static long transactions(List<Stored> effects) {
        return effects.stream().map(Stored::xid).distinct().count();
    }

    private static List<Row> rows(int count, IntFunction<Row> row) {
        return IntStream.range(0, count).mapToObj(row).toList();
    }

    private static List<Integer> ids(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    private static void repeatUntil(Callable<Boolean> done) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(PATIENCE)
                .until(done);
    }
}
