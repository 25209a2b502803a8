package io.tailrace.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import io.tailrace.postgres.Sql;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.annotations.TenantId;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.security.core.Authentication;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The application of {@link SpringBacklogTest}. Each of its methods handles a command and an event of the same name. */
@ImportAutoConfiguration({
    TailraceAutoConfiguration.class,
    TailraceHandlersAutoConfiguration.class,
    TailraceRuntimeAutoConfiguration.class
})
@Import(BacklogApplication.Jobs.class)
class BacklogApplication {
    /** The trigger runs within COMMIT, and so sees whether that waits for the flush. */
    static final String SCHEMA = """
            CREATE TABLE effect (seq serial, id int PRIMARY KEY, action text CHECK (action <> 'VIOLATE'), tenant text,
                checkout text DEFAULT current_setting('test.checkout'), xid text DEFAULT pg_current_xact_id(), flush text);
            CREATE FUNCTION at_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                IF NEW.action = 'VIOLATE_AT_COMMIT' THEN RAISE check_violation; END IF;
                UPDATE effect SET flush = current_setting('synchronous_commit') WHERE id = NEW.id;
                RETURN NULL;
            END $$;
            CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON effect INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION at_commit()""";

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    /** What a handler does beside writing its effect. */
    enum Action {
        NOTHING,
        THROW,
        VIOLATE,
        VIOLATE_AT_COMMIT,
        MARK_ROLLBACK,
        TAKE_LONG,
        CALL_BACK,
        READ_APART,
        PUBLISH_BY_SPRING,
        PUBLISH_BY_TEMPLATE
    }

    record Job(int id, Action action) {}

    @TailraceEvent("report.done")
    record Done(String what) {}

    /** @param entities those that the session had when the handler began */
    record Run(int id, String xid, String context, int entities) {}

    record Completion(int id, int status, UUID row, String context) {}

    @Entity(name = "effect")
    static class Effect {
        @Id
        int id;

        String action = "";

        @TenantId
        @Nullable
        String tenant;
    }

    static class Jobs {
        final Semaphore blocked = new Semaphore(0);
        final Semaphore unblocked = new Semaphore(0);
        final List<Run> runs = new CopyOnWriteArrayList<>();
        final List<Completion> callbacks = new CopyOnWriteArrayList<>();
        final List<Integer> seenApart = new CopyOnWriteArrayList<>();
        private final JdbcTemplate jdbc;
        private final PlatformTransactionManager manager;
        private final TailraceTemplate tailrace;
        private final ApplicationEventPublisher spring;
        private final @Nullable EntityManager entities;

        Jobs(
                DataSource source,
                PlatformTransactionManager manager,
                TailraceTemplate tailrace,
                ApplicationEventPublisher spring) {
            this.jdbc = new JdbcTemplate(source);
            this.manager = manager;
            this.tailrace = tailrace;
            this.spring = spring;
            this.entities = manager instanceof JpaTransactionManager jpa
                    ? SharedEntityManagerCreator.createSharedEntityManager(
                            Objects.requireNonNull(jpa.getEntityManagerFactory()))
                    : null;
        }

        @OnCommand(name = "job.block")
        @OnEvent(subscription = "jobs", events = "job.block", workers = 1, retry = @Retry(maxAttempts = 1))
        void block() throws InterruptedException {
            blocked.release();
            unblocked.acquire();
        }

        @OnCommand(name = "job.alone")
        @OnEvent(subscription = "jobs", events = "job.alone")
        void alone(Job job) {
            run(job);
        }

        @OnCommand(name = "job.shared", sharesTransaction = true, retry = @Retry(maxAttempts = 1))
        @OnEvent(subscription = "jobs", events = "job.shared", sharesTransaction = true)
        void shared(Job job) {
            run(job);
        }

        /** A method of its own, because its first callback ends its sharing. */
        @OnCommand(name = "job.calling", sharesTransaction = true)
        @OnEvent(subscription = "jobs", events = "job.calling", sharesTransaction = true)
        void calling(Job job) {
            run(job);
        }

        @OnCommand(name = "job.reading", sharesTransaction = true)
        @OnEvent(subscription = "jobs", events = "job.reading", sharesTransaction = true)
        void reading(Job job) {
            run(job);
        }

        private void readApart() {
            TransactionTemplate apart = new TransactionTemplate(manager);
            apart.setPropagationBehaviorName("PROPAGATION_REQUIRES_NEW");
            apart.executeWithoutResult(_ ->
                    seenApart.add(jdbc.queryForList("SELECT id FROM effect").size()));
        }

        private void run(Job job) {
            String xid = Objects.requireNonNull(jdbc.queryForObject("SELECT pg_current_xact_id()", String.class));
            int found = entities == null
                    ? 0
                    : entities.unwrap(Session.class).getStatistics().getEntityCount();
            runs.add(new Run(job.id(), xid, context(), found));
            write(job);
            switch (job.action()) {
                case THROW -> throw new IllegalStateException("declined");
                case MARK_ROLLBACK ->
                    new TransactionTemplate(manager).executeWithoutResult(TransactionStatus::setRollbackOnly);
                case TAKE_LONG -> jdbc.execute("SELECT pg_sleep(1.5)");
                case READ_APART -> readApart();
                case CALL_BACK -> callBack(job);
                case PUBLISH_BY_SPRING -> spring.publishEvent(new Done("all"));
                case PUBLISH_BY_TEMPLATE -> tailrace.publish(new Done("all"));
                default -> {}
            }
        }

        private void write(Job job) {
            if (entities == null) {
                jdbc.update(
                        "INSERT INTO effect (id, action, tenant) VALUES (?, ?, ?)",
                        job.id(),
                        job.action().name(),
                        TENANT.get());
                return;
            }
            Effect effect = new Effect();
            effect.id = job.id();
            effect.action = job.action().name();
            entities.persist(effect);
        }

        private void callBack(Job job) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    UUID row = RunningCommand.current().orElseThrow().id();
                    callbacks.add(new Completion(job.id(), status, row, context()));
                }
            });
        }
    }

    /** Returns the thread's tenant and user, as in {@code north/ada}. */
    private static String context() {
        Authentication user = StoredUser.current();
        return TENANT.get() + "/" + (user == null ? null : user.getName());
    }

    /** Tells the database who took the connection, as an application with row-level security does. */
    @Bean
    HikariDataSource dataSource(Environment environment) {
        HikariDataSource pool = new HikariDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                Connection connection = super.getConnection();
                Sql.run(connection, "SELECT set_config('test.checkout', ?, false)", context());
                return connection;
            }
        };
        pool.setJdbcUrl(environment.getRequiredProperty("test.url"));
        pool.setMinimumIdle(1);
        return pool;
    }

    @Bean
    PlatformTransactionManager transactionManager(DataSource source, ObjectProvider<EntityManagerFactory> factories) {
        EntityManagerFactory factory = factories.getIfAvailable();
        return factory == null ? new JdbcTransactionManager(source) : new JpaTransactionManager(factory);
    }

    @Bean
    TenantHolder tenantHolder() {
        return TenantHolder.of(TENANT);
    }

    @Bean
    PayloadWriter payloadWriter() {
        return new ObjectMapper()::writeValueAsString;
    }

    @Bean
    MeterRegistry registry() {
        return new SimpleMeterRegistry();
    }

    static class WithJpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource source) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Effect.class.getName()));
            factory.setJpaPropertyMap(Map.of("hibernate.tenant_identifier_resolver", new Tenants()));
            return factory;
        }
    }

    private static final class Tenants implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return Objects.requireNonNullElse(TENANT.get(), "none");
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }
}
