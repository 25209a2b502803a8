package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@RealParts
class JpaTransactionsTest {
    private final LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    private DataSource source;
    private JpaTransactionManager manager;
    private EntityManager entities;
    private SpringTransactions transactions;

    @Entity(name = "effect")
    static class Effect {
        @Id
        int id;

        int count;

        Effect() {}

        Effect(int id) {
            this.id = id;
        }

        void increment() {
            count++;
        }
    }

    @BeforeEach
    void open(Stack stack) throws SQLException {
        stack.execute("CREATE TABLE effect (id int PRIMARY KEY CHECK (id > 0), count int)");
        source = dataSource(stack);
        factory.setDataSource(source);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Effect.class.getName()));
        factory.afterPropertiesSet();
        var created = Objects.requireNonNull(factory.getObject());
        manager = new JpaTransactionManager(created);
        entities = SharedEntityManagerCreator.createSharedEntityManager(created);
        transactions = new SpringTransactions(source, manager);
    }

    @AfterEach
    void close() {
        factory.destroy();
    }

    @Test
    void publishFlushesEntitiesAndFailsWhenReadOnly(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        var tailrace = new TailraceTemplate(TailraceClient.create(), source, manager);
        var caller = new TransactionTemplate(manager);
        caller.executeWithoutResult(_ -> {
            entities.persist(new Effect(1));
            tailrace.publish(Event.of("sales.order-placed"));
            assertThat(effects()).isEqualTo(List.of(1));
        });
        caller.setReadOnly(true);
        assertThatThrownBy(() -> caller.execute(_ -> tailrace.publish(Event.of("sales.order-placed"))))
                .hasStackTraceContaining("read-only");
    }

    @Test
    void refusesToPublishFromListenerAfterCommit(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        var tailrace = new TailraceTemplate(TailraceClient.create(), source, manager);
        List<Throwable> thrown = new ArrayList<>();
        commitWith(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                thrown.add(catchThrowable(() -> tailrace.publish(Event.of("sales.order-placed"))));
            }
        });
        assertThat(thrown.get(0)).hasMessageContaining("already ended");
    }

    @Test
    void errorSwallowedBeforeCommitFailsTheCommit() {
        var callback = new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                assertThatThrownBy(() -> new JdbcTemplate(source).execute("SELECT 1 / 0"))
                        .hasMessageContaining("zero");
            }
        };
        assertThatThrownBy(() -> commitWith(callback)).hasStackTraceContaining("aborted");
        assertThat(effects()).isEmpty();
    }

    @Test
    void flushReportsConstraintViolation() throws SQLException {
        try (var transaction = transactions.begin(source)) {
            entities.persist(new Effect(-1));
            assertThatThrownBy(transaction::flush).hasStackTraceContaining("effect_id_check");
        }
    }

    @Test
    void rollbackOnlyFailsFlushAndKeepsRequiresNewWrites() throws SQLException {
        try (var transaction = transactions.begin(source)) {
            entities.persist(new Effect(1));
            var inner = new TransactionTemplate(manager);
            inner.executeWithoutResult(TransactionStatus::setRollbackOnly);
            inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            inner.executeWithoutResult(_ -> entities.persist(new Effect(2)));
            assertThatThrownBy(transaction::flush).hasMessageContaining("noRollbackFor");
            assertThatThrownBy(transaction::commit).isInstanceOf(UnexpectedRollbackException.class);
        }
        assertThat(effects()).isEqualTo(List.of(2));
    }

    /** Spring must not apply the inner settings, which PostgreSQL refuses after the claim. */
    @Test
    void lazyEntityFromReadOnlyServiceIsLoadedAndSaved(Stack stack) throws SQLException {
        stack.execute("INSERT INTO effect VALUES (1, 5)");
        var service = new TransactionTemplate(manager);
        service.setReadOnly(true);
        service.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
        try (var transaction = transactions.begin(source)) {
            assertThat(effects()).hasSize(1);
            Effect lazy = Objects.requireNonNull(service.execute(_ -> entities.getReference(Effect.class, 1)));
            assertThat(entities.getEntityManagerFactory()
                            .getPersistenceUnitUtil()
                            .isLoaded(lazy))
                    .isFalse();
            lazy.increment();
            transaction.flush();
            transaction.commit();
        }
        assertThat(new JdbcTemplate(source).queryForObject("SELECT count FROM effect", Integer.class))
                .isEqualTo(6);
    }

    @Test
    void afterCommitFailureCountsAsCommit() throws SQLException {
        commitWith(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                throw new IllegalStateException("callback");
            }
        });
        assertThat(effects()).isEqualTo(List.of(1, 2));
    }

    @Test
    void beforeCommitFailureRollsBackEntitiesAndStatements() {
        var callback = new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                throw new IllegalStateException("callback");
            }
        };
        assertThatThrownBy(() -> commitWith(callback)).hasStackTraceContaining("callback");
        assertThat(effects()).isEmpty();
    }

    @Test
    void refusesManagerOfAnotherDataSource(Stack stack) {
        assertThatThrownBy(() -> new SpringTransactions(dataSource(stack), manager).begin(source))
                .hasMessageContaining("matching pair");
        assertThat(TransactionSynchronizationManager.isActualTransactionActive())
                .isFalse();
    }

    private void commitWith(TransactionSynchronization callback) throws SQLException {
        try (var transaction = transactions.begin(source);
                var statement = transaction.connection().createStatement()) {
            entities.persist(new Effect(1));
            TransactionSynchronizationManager.registerSynchronization(callback);
            transaction.flush();
            statement.execute("INSERT INTO effect VALUES (2)");
            transaction.commit();
        }
    }

    private List<?> effects() {
        return new JdbcTemplate(source).queryForList("SELECT id FROM effect ORDER BY id", Integer.class);
    }

    static DataSource dataSource(Stack stack) {
        return new AbstractDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                return stack.connect();
            }

            @Override
            public Connection getConnection(String user, String password) {
                throw new UnsupportedOperationException();
            }
        };
    }
}
