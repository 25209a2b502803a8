package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.jdbc.JoiningDataSource;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.transaction.Transactional;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.jdbi.v3.core.Jdbi;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Libraries that open their own transactions on a {@link JoiningDataSource} write in the row's. */
@RealParts
class JoiningDataSourceTest {

    /** The table has no key, so that a doubled write shows. */
    private static final String INSERT = "INSERT INTO note VALUES (?)";

    private final HikariDataSource pool = new HikariDataSource();
    private final JoiningDataSource joining = new JoiningDataSource(pool);
    private final Handlers.Builder handlers = Handlers.builder().transactions(joining);
    private Stack stack;
    private ExecutorFixture fixture;

    @Entity(name = "note")
    static class Note {
        @Id
        String text = "";
    }

    private interface Work {
        void run(CommandContext command) throws Exception;
    }

    @BeforeEach
    void open(Stack given) throws SQLException {
        stack = given;
        fixture = ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(ExecutorFixture.TIMEOUT));
        stack.execute("CREATE TABLE note (text text CHECK (text <> 'invalid'))");
        pool.setJdbcUrl(stack.jdbcUrl());
    }

    @AfterEach
    void close() throws Exception {
        try (pool) {
            fixture.close();
        }
    }

    @Test
    void eachLibraryWritesOnceAndRollsBackOnlyItsOwnTransaction() throws Exception {
        DSLContext jooq = DSL.using(joining, SQLDialect.POSTGRES);
        Jdbi jdbi = Jdbi.create(joining);
        try (SessionFactory sessions = sessionFactory()) {
            // Each writes a note in a transaction, and then runs the code in it.
            Map<String, BiConsumer<String, Runnable>> libraries = Map.of(
                    "jooq",
                    (text, then) -> jooq.transaction(outer -> outer.dsl().transaction(nested -> {
                        nested.dsl().execute(INSERT, text);
                        then.run();
                    })),
                    "jdbi",
                    (text, then) -> jdbi.useTransaction(handle -> {
                        handle.execute(INSERT, text);
                        then.run();
                    }),
                    "hibernate",
                    (text, then) -> sessions.inTransaction(session -> {
                        Note note = new Note();
                        note.text = text;
                        session.persist(note);
                        if (text.endsWith("undone")) {
                            session.flush();
                        }
                        then.run();
                    }));
            libraries.forEach((name, library) -> handle(name, command -> {
                library.accept(name + " before", () -> {});
                assertThatThrownBy(() -> library.accept(name + " undone", JoiningDataSourceTest::decline))
                        .hasMessage("declined");
                assertThatThrownBy(() -> library.accept("invalid", () -> {}))
                        .hasStackTraceContaining("note_text_check");
                library.accept(name + " after", () -> {});
                jooq.execute(INSERT, name + " autocommit");
                if (command.attempt() == 1) {
                    decline();
                }
            }));
            start();

            for (String name : libraries.keySet()) {
                UUID id = fixture.sendDue(name, name);
                var retry = fixture.replyRecordsTo(id, 1).get(0);
                assertThat(fixture.row(id).get("last_error")).startsWith("java.lang.IllegalStateException: declined");
                assertThat(notes(name)).isEmpty();

                fixture.dispatch(retry);
                fixture.awaitStatus(id, "COMPLETED");
                assertThat(notes(name)).containsExactly(name + " after", name + " autocommit", name + " before");
            }
        }
    }

    @Test
    void lentConnectionBehavesAsThePoolsDoes() throws Exception {
        pool.setAutoCommit(false);
        AtomicReference<Connection> retained = new AtomicReference<>();
        handle("bill", _ -> {
            try (Connection outer = joining.getConnection()) {
                Sql.run(outer, INSERT, "committed");
                try (Connection inner = joining.getConnection()) {
                    Sql.run(inner, INSERT, "closed");
                }
                outer.commit();
                Sql.run(outer, INSERT, "rolled back");
                outer.rollback();
                Sql.run(outer, INSERT, "switched");
                outer.setAutoCommit(true);
                var copy = outer.unwrap(PGConnection.class).getCopyAPI();
                outer.setAutoCommit(false);
                copy.copyIn("COPY note FROM STDIN", new StringReader("copied and rolled back"));
                outer.rollback();
                assertThat(outer.createStatement().getConnection()).isSameAs(outer);
                assertThat(outer.unwrap(Connection.class)).isSameAs(outer);
            }
            retained.set(joining.getConnection());
            retained.get().setAutoCommit(true);
        });
        start();

        fixture.awaitStatus(fixture.sendDue("bill", null), "COMPLETED");

        assertThat(notes("")).containsExactly("committed", "switched");
        assertThatThrownBy(() -> Sql.run(retained.get(), INSERT, "late")).hasMessageContaining("after its handler");
    }

    @Test
    void localSettingsEndWithTheirTransaction() throws Exception {
        String role = stack.database() + "_tenant";
        stack.execute("CREATE ROLE " + role);
        pool.setConnectionInitSql("SET app.region = 'of the pool'");
        String read = "SELECT concat_ws(' ', current_setting('search_path'), current_setting('timezone'), current_user,"
                + " current_setting('app.region'), nullif(current_setting('app.tenant', true), ''))";
        DSLContext jooq = DSL.using(joining, SQLDialect.POSTGRES);
        List<Consumer<DSLContext>> changes = List.of(
                sql -> sql.setLocal(DSL.name("search_path"), DSL.val("north")).execute(),
                sql -> sql.execute("/* so */ set local TIME ZONE 'Asia/Tokyo'; SET LOCAL app.\"region\" TO 'east'"),
                sql -> sql.fetch("SELECT set_config('app.tenant', ?, true)", "north"),
                sql -> sql.fetch("SELECT ?, set_config(?, ?, true)", "first", "app.region", "west"),
                sql -> sql.batch("SET LOCAL SCHEMA 'north'", "SET LOCAL ROLE " + role)
                        .execute());
        handle("bill", command -> {
            Object before = jooq.fetchValue(read);
            for (Consumer<DSLContext> change : changes) {
                jooq.transaction(first -> {
                    change.accept(first.dsl());
                    assertThat(first.dsl().fetchValue(read)).isNotEqualTo(before);
                });
                assertThatThrownBy(() -> jooq.transaction(undone -> {
                            assertThat(undone.dsl().fetchValue(read)).isEqualTo(before);
                            change.accept(undone.dsl());
                            decline();
                        }))
                        .hasMessage("declined");
                assertThat(jooq.fetchValue(read)).isEqualTo(before);
                change.accept(jooq);
                assertThat(DSL.using(command.connection()).fetchValue(read)).isEqualTo(before);
            }
        });
        start();

        UUID id = fixture.sendDue("bill", null);

        fixture.awaitUntil(() ->
                fixture.row(id).get("last_error") != null || fixture.row(id).get("completed_at") != null);
        assertThat(fixture.row(id)).containsEntry("last_error", null).containsEntry("status", "COMPLETED");
    }

    class Sales {
        @OnCommand(name = "sell", sharesTransaction = true)
        void sell() {
            Jdbi.create(joining).useTransaction(handle -> {
                handle.execute(
                        "INSERT INTO note VALUES ('found ' || coalesce(current_setting('app.tenant', true), ''))");
                handle.execute("SET LOCAL app.tenant = 'north'");
                handle.execute("INSERT INTO sale VALUES (1)");
            });
        }
    }

    @Test
    void deferredTriggerSeesTheSettingsOfTheLastTransactionButALaterRowDoesNot() throws Exception {
        stack.execute("""
                CREATE TABLE sale (n integer);
                CREATE FUNCTION note_tenant() RETURNS trigger LANGUAGE plpgsql
                    AS $$BEGIN INSERT INTO note VALUES ('deferred ' || current_setting('app.tenant')); RETURN NULL; END$$;
                CREATE CONSTRAINT TRIGGER late AFTER INSERT ON sale INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note_tenant()""");
        for (int i = 0; i < 60; i++) {
            fixture.sendDue("sell", null);
        }
        handlers.addMethods(new Sales());
        start();

        fixture.awaitCount("SELECT count(*) FROM sale", 60);

        assertThat(fixture.count("SELECT count(DISTINCT xmin::text) FROM tailrace.internal_command"))
                .isLessThan(60);
        assertThat(notes("")).containsOnly("deferred north", "found ");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void roleThatIsLeftInForceIsAnOrdinaryFailure(boolean isLent) throws Exception {
        String role = stack.database() + "_tenant";
        stack.execute("CREATE ROLE " + role);
        Work leave = command -> {
            if (isLent) {
                Jdbi.create(joining).useTransaction(handle -> handle.execute("SET LOCAL ROLE " + role));
            } else {
                Sql.run(command.connection(), "SET LOCAL ROLE " + role);
            }
        };
        Handlers.Builder builder = (isLent ? handlers : Handlers.builder())
                .add(EffectHandlers.handler("bill", command -> {
                    leave.run(command);
                    if (command.attempt() > 1) {
                        Sql.run(command.connection(), "SET LOCAL ROLE NONE");
                    }
                    return Result.success();
                }));
        fixture.executor(fixture.config, new SimpleMeterRegistry(), builder.build());

        UUID id = fixture.sendDue("bill", null);

        var retry = fixture.replyRecordsTo(id, 1).getFirst();
        assertThat(fixture.row(id)).containsEntry("attempts", "1");
        assertThat(fixture.row(id).get("last_error"))
                .contains("restore the role before returning")
                .doesNotContain("GRANT");
        fixture.dispatch(retry);
        fixture.awaitStatus(id, "COMPLETED");
    }

    @Test
    void failsWhatItCannotDoSafely() throws Exception {
        Map<String, String> errors = new HashMap<>();
        Map.<String, Work>of(
                        "was open",
                        _ -> Sql.run(begin(), INSERT, "open"),
                        "has undone the other connection's work",
                        _ -> {
                            try (Connection outer = begin()) {
                                Sql.run(outer, INSERT, "outer");
                                DSL.using(joining, SQLDialect.POSTGRES).execute(INSERT, "audit");
                                outer.rollback();
                            }
                        },
                        "rolled back after another connection",
                        command -> {
                            try (Connection outer = begin()) {
                                Savepoint nested = outer.setSavepoint();
                                Sql.run(command.connection(), INSERT, "own");
                                outer.rollback(nested);
                                outer.commit();
                            }
                        },
                        "above READ COMMITTED",
                        _ -> begin().setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE),
                        "COMMIT is refused",
                        _ -> Sql.run(begin(), "COMMIT"),
                        "another login",
                        _ -> joining.getConnection("postgres", "").close(),
                        "has not been given",
                        _ -> new JoiningDataSource(pool).getConnection().close())
                .forEach((error, work) -> {
                    String name = "unsafe-" + errors.size();
                    errors.put(name, error);
                    handle(name, work);
                });
        start();

        for (Map.Entry<String, String> error : errors.entrySet()) {
            UUID id = fixture.sendDue(error.getKey(), null);
            fixture.repliesTo(id, 1);
            assertThat(fixture.row(id).get("last_error")).contains(error.getValue());
        }
        assertThat(notes("")).isEmpty();
    }

    class Annotated {
        @Transactional
        @OnCommand(name = "shared", sharesTransaction = true)
        void shared(CommandContext command) {
            Jdbi.create(joining).useTransaction(handle -> handle.execute(INSERT, "shared " + command.id()));
        }

        @OnCommand(name = "external", external = true)
        void external() {
            Jdbi.create(joining).useTransaction(handle -> handle.execute(INSERT, "external"));
            decline();
        }
    }

    @Test
    void sharesTransactionsAndIsAnOrdinaryPoolElsewhere() throws Exception {
        for (int i = 0; i < 60; i++) {
            fixture.sendDue("shared", null);
        }
        UUID external = fixture.sendDue("external", null);
        handlers.addMethods(new Annotated());
        start();
        fixture.repliesTo(external, 1);
        fixture.awaitCount("SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED'", 60);
        Jdbi.create(joining).useTransaction(handle -> handle.execute(INSERT, "application"));

        assertThat(notes("shared")).hasSize(60).doesNotHaveDuplicates();
        assertThat(fixture.count("SELECT count(DISTINCT xmin::text) FROM tailrace.internal_command"))
                .isLessThan(60);
        assertThat(notes("")).contains("external", "application");
    }

    @Test
    void refusesAPoolWhoseIsolationHandlersWouldLose() {
        pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");

        assertThatThrownBy(() -> joining.begin(pool)).hasMessageContaining("set the pool to READ COMMITTED");
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    }

    @Test
    void refusesSeveralSources() {
        var config = ConfigReader.readOrThrow(Map.of(
                "namespace", "shop",
                "sources",
                        List.of(
                                Map.of("database", "shop", "user", "shop"),
                                Map.of("database", "books", "user", "shop")),
                "kafka", Map.of("bootstrap-servers", stack.bootstrapServers())));

        assertThatThrownBy(() -> ExecutorChecks.requireSources(config, handlers.build()))
                .hasMessageContaining("one JoiningDataSource");
    }

    @Test
    void fastPathRefusesIt() {
        var config = fixture.config.subscribing(List.of(new SubscriptionConfig(
                "billing", List.of("shop.*"), SubscriptionConfig.From.EARLIEST, 2, ExecutorTestConfigs.FAST_RETRY)));
        handlers.add(EventHandler.of("billing", "shop.*", Object.class, (_, _) -> Result.success()));

        assertThatThrownBy(() ->
                        new FastPath(config, "billing", handlers.build(), new SimpleMeterRegistry(), Clock.systemUTC()))
                .hasMessageContaining("cannot run handlers under a JoiningDataSource");
    }

    private void handle(String name, Work work) {
        handlers.add(EffectHandlers.handler(name, command -> {
            work.run(command);
            return Result.success();
        }));
    }

    private void start() {
        fixture.executor(fixture.config, new SimpleMeterRegistry(), handlers.build());
    }

    private Connection begin() throws SQLException {
        Connection connection = joining.getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    private static void decline() {
        throw new IllegalStateException("declined");
    }

    private List<String> notes(String prefix) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Sql.list(
                    connection,
                    "SELECT text FROM note WHERE starts_with(text, ?) ORDER BY 1",
                    row -> row.getString(1),
                    prefix);
        }
    }

    private SessionFactory sessionFactory() {
        Configuration configuration = new Configuration().addAnnotatedClass(Note.class);
        configuration.getProperties().put("jakarta.persistence.nonJtaDataSource", joining);
        return configuration.buildSessionFactory();
    }
}
