package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.hibernate.context.internal.ManagedSessionContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Handlers that write through Hibernate and jOOQ commit together with their command or event. */
@RealParts
class ApplicationTransactionsTest {

    /** The error of each failing event. The deferred constraint fails only at the commit. */
    private static final Map<String, String> EVENT_ERRORS = Map.of(
            "shop.violate",
            "positive",
            "shop.duplicate",
            "one_total",
            "shop.fail",
            "declined",
            "shop.rollback",
            "rollback-only");

    /** The first handler loads Hibernate and jOOQ, which takes long on a busy machine. */
    private static final ExecutorConfig PATIENT = ExecutorTestConfigs.withTimeout(ExecutorFixture.TIMEOUT);

    @Entity(name = "invoice")
    static class Invoice {
        @Id
        @Nullable
        UUID id;

        int total;
    }

    @Test
    void entitiesCommitWithTheCommandOrNotAtAll(Stack stack) throws Exception {
        stack.execute("CREATE TABLE invoice (id uuid PRIMARY KEY, total int CONSTRAINT positive CHECK (total > 0))");
        try (SessionFactory sessions = sessionFactory();
                HikariDataSource own = new HikariDataSource();
                ExecutorFixture fixture = ExecutorFixture.open(stack, PATIENT)) {
            own.setJdbcUrl(stack.jdbcUrl());
            own.setAutoCommit(false);
            Set<Integer> flushedInvoices = ConcurrentHashMap.newKeySet();
            CommandInterceptor counting = (command, next) -> {
                Result result = next.proceed();
                if (command.name().equals("bill")) {
                    flushedInvoices.add(
                            Sql.one(command.connection(), "SELECT count(*) FROM invoice", row -> row.getInt(1)));
                }
                return result;
            };

            Handlers handlers = billingHandlers(sessions)
                    .transactions(_ -> new HibernateTransaction(sessions, own.getConnection()))
                    .add(counting)
                    .build();
            fixture.executor(fixture.config, new SimpleMeterRegistry(), handlers);

            for (String name : List.of("bill", "disconnect")) {
                UUID id = fixture.sendDue(name, name);
                assertThat(fixture.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            }
            Map<String, String> errors = Map.of(
                    "unsupported",
                    "FOR UPDATE",
                    "violate",
                    "ConstraintViolationException",
                    "fail",
                    "declined",
                    "rollback-only",
                    "rollback-only");
            for (Map.Entry<String, String> error : errors.entrySet()) {
                UUID id = fixture.sendDue(error.getKey(), error.getKey());
                fixture.repliesTo(id, 1);
                assertThat(fixture.row(id)).containsEntry("status", "PENDING").containsEntry("attempts", "1");
                assertThat(fixture.row(id).get("last_error")).contains(error.getValue());
            }
            assertThat(flushedInvoices).containsExactly(1);
            assertThat(fixture.count("SELECT count(*) FROM invoice")).isEqualTo(2);
            assertThat(fixture.count("SELECT count(*) FROM effect WHERE note = 'jooq'"))
                    .isEqualTo(2);
        }
    }

    @Test
    @Tag("long")
    void entitiesCommitWithTheInboxRowOfASubscription(Stack stack) throws Exception {
        try (SessionFactory sessions = sessionFactory();
                ExecutorFixture fixture = ExecutorFixture.open(stack, PATIENT)) {
            String topic = fixture.createStream();
            fixture.executor(prepareSubscription(fixture), new SimpleMeterRegistry(), eventHandlers(sessions));
            UUID id = UUID.randomUUID();
            fixture.sendEvent(topic, id, "shop.bill", "a", Map.of());
            fixture.sendEvent(topic, id, "shop.bill", "a", Map.of());
            fixture.sendEvent(topic, UUID.randomUUID(), "shop.bill", "a", Map.of());
            EVENT_ERRORS.keySet().forEach(name -> fixture.sendEvent(topic, UUID.randomUUID(), name, null, Map.of()));

            String count = "SELECT count(*) FROM tailrace.delivery WHERE ";
            fixture.awaitCount(count + "status = 'COMPLETED' AND attempts = 0", 2);
            EVENT_ERRORS.forEach((name, error) -> fixture.awaitCount(
                    count + "attempts = 1 AND event_name = '%s' AND last_error ~ '%s'".formatted(name, error), 1));
            assertThat(fixture.count("SELECT count(*) FROM invoice WHERE total > 1"))
                    .isEqualTo(2);
        }
    }

    @Test
    void fastPathCommitsEntitiesAndRestoresTheCallersSession(Stack stack) throws Exception {
        try (SessionFactory sessions = sessionFactory();
                Session callers = sessions.openSession();
                HikariDataSource own = new HikariDataSource();
                ExecutorFixture fixture = ExecutorFixture.open(stack, PATIENT);
                FastPath fast = new FastPath(
                        prepareSubscription(fixture),
                        "billing",
                        eventHandlers(sessions),
                        new SimpleMeterRegistry(),
                        Clock.systemUTC())) {
            own.setJdbcUrl(stack.jdbcUrl());
            own.setMaximumPoolSize(1);
            own.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
            ManagedSessionContext.bind(callers);

            for (Map.Entry<String, String> error : EVENT_ERRORS.entrySet()) {
                assertThat(fast.dispatch(own, publish(stack, error.getKey()))
                                .get(0)
                                .error()
                                .orElseThrow())
                        .contains(error.getValue());
            }
            List<UUID> billed = publish(stack, "shop.bill");
            assertThat(fast.dispatch(own, billed).get(0).outcome()).isEqualTo(FastPath.Outcome.HANDLED);
            assertThat(fast.dispatch(own, billed).get(0).outcome()).isEqualTo(FastPath.Outcome.DUPLICATE);

            assertThat(fixture.count("SELECT count(*) FROM invoice WHERE total > 1"))
                    .isOne();
            assertThat(fixture.count("SELECT count(*) FROM tailrace.delivery")).isOne();
            assertThat(ManagedSessionContext.unbind(sessions)).isSameAs(callers);
        }
    }

    @Test
    void silentRollbackUsesAnAttemptAndKeepsTheOrder(Stack stack) throws Exception {
        try (ExecutorFixture fixture = ExecutorFixture.open(stack)) {
            ThreadLocal<Boolean> rollbackOnly = ThreadLocal.withInitial(() -> false);
            Handlers handlers = Handlers.builder()
                    .transactions(pool -> new SilentTransaction(pool.getConnection(), rollbackOnly))
                    .add(EffectHandlers.handler("bill", command -> {
                        rollbackOnly.set(command.attempt() == 1);
                        return Result.success();
                    }))
                    .add(EffectHandlers.succeeding("ship"))
                    .build();
            UUID first = fixture.sendDue("bill", "o-1");
            UUID second = fixture.sendDue("ship", "o-1");
            fixture.executor(fixture.config, new SimpleMeterRegistry(), handlers);
            fixture.awaitAllCommitted();

            assertThat(fixture.row(second)).containsEntry("status", "PENDING");
            assertThat(fixture.row(first)).containsEntry("status", "PENDING").containsEntry("attempts", "1");
            assertThat(fixture.row(first).get("last_error")).contains("has returned without committing");

            fixture.dispatch(fixture.replyRecordsTo(first, 1).get(0));
            fixture.awaitStatus(first, "COMPLETED");
            assertThat(fixture.effects(first)).isOne();
        }
    }

    @Test
    @Tag("long")
    void stalePlanUsesAttemptAndReplacesManagedConnection(Stack stack) throws Exception {
        try (SessionFactory sessions = sessionFactory();
                ExecutorFixture fixture = ExecutorFixture.open(stack, ExecutorTestConfigs.executor(1))) {
            Set<Integer> backends = ConcurrentHashMap.newKeySet();
            Handlers handlers = Handlers.builder()
                    .transactions(pool -> new HibernateTransaction(sessions, pool.getConnection()))
                    .add(EffectHandlers.handler("ship", command -> {
                        backends.add(Sql.one(command.connection(), "SELECT pg_backend_pid()", row -> row.getInt(1)));
                        throw new SQLException("cached plan must not change result type", "0A000");
                    }))
                    .build();
            fixture.executor(fixture.config, new SimpleMeterRegistry(), handlers);

            UUID id = fixture.sendDue("ship", "o-1");
            fixture.dispatch(fixture.replyRecordsTo(id, 1).get(0));

            assertThat(fixture.repliesTo(id, 2).get(1)).containsEntry("tailrace-attempt", "2");
            assertThat(fixture.row(id).get("last_error")).contains("cached plan");
            assertThat(backends).hasSize(2);
        }
    }

    private static TailraceConfig prepareSubscription(ExecutorFixture fixture) throws SQLException {
        fixture.stack.execute(
                "CREATE TABLE invoice (id uuid, total int CONSTRAINT positive CHECK (total > 0))",
                "ALTER TABLE invoice ADD CONSTRAINT one_total UNIQUE (total) INITIALLY DEFERRED",
                "INSERT INTO invoice (total) VALUES (1)");
        return fixture.config.subscribing(List.of(new SubscriptionConfig(
                "billing", List.of("shop.*"), SubscriptionConfig.From.EARLIEST, 2, ExecutorTestConfigs.FAST_RETRY)));
    }

    private static List<UUID> publish(Stack stack, String name) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Sql.list(
                    connection,
                    "INSERT INTO tailrace.outbox (event_name, payload) VALUES (?, '{}') RETURNING id",
                    row -> row.getObject(1, UUID.class),
                    name);
        }
    }

    private static Handlers eventHandlers(SessionFactory sessions) {
        AtomicInteger totals = new AtomicInteger(1);
        EventHandler handler = EventHandler.of("billing", "shop.*", Object.class, (_, event) -> {
            assertThat(event.connection().getTransactionIsolation()).isEqualTo(Connection.TRANSACTION_READ_COMMITTED);
            Invoice invoice = new Invoice();
            invoice.id = event.id();
            invoice.total = switch (event.name()) {
                case "shop.violate" -> -1;
                case "shop.duplicate" -> 1;
                default -> totals.incrementAndGet();
            };
            sessions.getCurrentSession().persist(invoice);
            if (event.name().equals("shop.rollback")) {
                sessions.getCurrentSession().getTransaction().setRollbackOnly();
            }
            return event.name().equals("shop.fail") ? Result.failure("declined") : Result.success();
        });
        return Handlers.builder()
                .add(handler)
                .transactions(pool -> new HibernateTransaction(sessions, pool.getConnection()))
                .build();
    }

    private static Handlers.Builder billingHandlers(SessionFactory sessions) {
        AtomicBoolean disconnect = new AtomicBoolean(true);
        return Handlers.builder()
                .add(billing("unsupported", 5, sessions, command -> {
                    Sql.run(command.connection(), "SELECT count(*) FROM invoice FOR UPDATE");
                    return Result.success();
                }))
                .add(billing("bill", 5, sessions, _ -> Result.success()))
                .add(billing("violate", -5, sessions, _ -> Result.success()))
                .add(billing("fail", 5, sessions, _ -> Result.failure("declined")))
                .add(billing("rollback-only", 5, sessions, _ -> {
                    sessions.getCurrentSession().getTransaction().setRollbackOnly();
                    return Result.success();
                }))
                .add(billing("disconnect", 5, sessions, command -> {
                    if (disconnect.getAndSet(false)) {
                        Sql.run(command.connection(), "SELECT pg_terminate_backend(pg_backend_pid())");
                    }
                    return Result.success();
                }));
    }

    private static CommandHandler billing(
            String name, int total, SessionFactory sessions, EffectHandlers.AfterEffect then) {
        return EffectHandlers.handler(name, command -> {
            Invoice invoice = new Invoice();
            invoice.id = command.id();
            invoice.total = total;
            sessions.getCurrentSession().persist(invoice);
            DSL.using(command.connection(), SQLDialect.POSTGRES)
                    .insertInto(DSL.table("effect"), DSL.field("note"))
                    .values("jooq")
                    .execute();
            return then.run(command);
        });
    }

    private static SessionFactory sessionFactory() {
        return new Configuration()
                .addAnnotatedClass(Invoice.class)
                .setProperty("hibernate.dialect", "org.hibernate.dialect.PostgreSQLDialect")
                .setProperty("hibernate.boot.allow_jdbc_metadata_access", "false")
                .setProperty("hibernate.current_session_context_class", "managed")
                .buildSessionFactory();
    }

    /** Breaks the rule that a commit throws if it rolls back. */
    private record SilentTransaction(Connection connection, ThreadLocal<Boolean> rollbackOnly)
            implements Transactions.Transaction {

        @Override
        public void flush() {}

        @Override
        public void commit() throws SQLException {
            if (rollbackOnly.get()) {
                connection.rollback();
            } else {
                connection.commit();
            }
        }

        @Override
        public void close() throws SQLException {
            rollbackOnly.remove();
            connection.close();
        }
    }

    /** Binds a Hibernate session to the worker's thread. */
    private static final class HibernateTransaction implements Transactions.Transaction {

        private final Connection connection;
        private final Session session;
        private final @Nullable Session suspended;

        HibernateTransaction(SessionFactory sessions, Connection connection) {
            this.connection = connection;
            this.session = sessions.withOptions().connection(connection).openSession();
            session.beginTransaction();
            suspended = ManagedSessionContext.bind(session);
        }

        @Override
        public Connection connection() {
            return connection;
        }

        @Override
        public void flush() {
            if (session.getTransaction().getRollbackOnly()) {
                throw new IllegalStateException("the transaction is rollback-only");
            }
            session.flush();
        }

        @Override
        public void commit() {
            session.getTransaction().commit();
        }

        @Override
        public void close() throws SQLException {
            try (connection;
                    session) {
                ManagedSessionContext.unbind(session.getSessionFactory());
                if (suspended != null) {
                    ManagedSessionContext.bind(suspended);
                }
                if (session.getTransaction().isActive()) {
                    session.getTransaction().rollback();
                }
            }
        }
    }
}
