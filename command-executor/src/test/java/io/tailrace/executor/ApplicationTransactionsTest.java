package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.hibernate.context.internal.ManagedSessionContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Handlers that write through Hibernate and jOOQ commit together with their command. */
@RealParts
class ApplicationTransactionsTest {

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
                ExecutorFixture fixture = ExecutorFixture.open(stack)) {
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
                    .transactions(pool -> new HibernateTransaction(sessions, own.getConnection()))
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

    private static Handlers.Builder billingHandlers(SessionFactory sessions) {
        AtomicBoolean disconnect = new AtomicBoolean(true);
        return Handlers.builder()
                .add(billing("unsupported", 5, sessions, command -> {
                    Sql.run(command.connection(), "SELECT count(*) FROM invoice FOR UPDATE");
                    return Result.success();
                }))
                .add(billing("bill", 5, sessions, command -> Result.success()))
                .add(billing("violate", -5, sessions, command -> Result.success()))
                .add(billing("fail", 5, sessions, command -> Result.failure("declined")))
                .add(billing("rollback-only", 5, sessions, command -> {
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
