package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.executor.handler.Transactions.Transaction;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import jakarta.transaction.Synchronization;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.hibernate.Interceptor;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.transaction.spi.TransactionObserver;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A row is released only if nothing waits for its commit. */
@RealParts
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RowReleaseTest {
    private DataSource source;
    private EntityManagerFactory factory;
    private EntityManager entities;

    @Entity(name = "stock")
    static class Stock {
        @Id
        int id;

        @Version
        int version;

        @Transient
        Runnable afterInsert = () -> {};

        Stock() {}

        Stock(int id) {
            this.id = id;
        }

        @PostPersist
        void inserted() {
            afterInsert.run();
        }
    }

    @BeforeAll
    void open(Stack stack) throws SQLException {
        stack.execute("CREATE TABLE stock (id int PRIMARY KEY, version int)");
        source = new DriverManagerDataSource(stack.jdbcUrl());
        factory = factory(Map.of());
        entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
    }

    @BeforeEach
    void fill(Stack stack) throws SQLException {
        stack.execute("TRUNCATE stock", "INSERT INTO stock VALUES (1, 0)");
    }

    @AfterAll
    void close() {
        factory.close();
    }

    @Test
    void releasesRowsOfSpringsJdbcManagers() throws SQLException {
        for (var manager : List.of(new DataSourceTransactionManager(source), new JdbcTransactionManager(source))) {
            assertThat(release(manager, () -> new JdbcTemplate(source).update("UPDATE stock SET version = 1")))
                    .isEmpty();
        }
    }

    @Test
    void releaseWritesWhatEntityCallbacksChangedAndDetachesAll() throws SQLException {
        Stock stock = new Stock(2);
        try (Transaction transaction = begin(jpa())) {
            entities.persist(stock);
            transaction.flush();
            // An interceptor or an entity's callback may leave this behind.
            entities.persist(new Stock(3));

            assertThat(transaction.releaseRow()).isEmpty();

            assertThat(entities.contains(stock)).isFalse();
            transaction.commit();
        }
        assertThat(ids()).isEqualTo(List.of(1, 2, 3));
    }

    @Test
    void looksAgainAfterItsOwnFlush() throws SQLException {
        try (Transaction transaction = begin(jpa())) {
            persistWith(RowReleaseTest::synchronize);
            assertThat(transaction.releaseRow()).isPresent();
        }
        try (Transaction transaction = begin(jpa())) {
            persistWith(() -> new TransactionTemplate(jpa()).executeWithoutResult(TransactionStatus::setRollbackOnly));
            assertThatThrownBy(transaction::releaseRow).hasMessageContaining("rollback-only");
        }
    }

    @Test
    void keepsARowWithCallbacksOfSpring() throws SQLException {
        for (var manager : List.of(new JdbcTransactionManager(source), jpa())) {
            assertKept(
                    manager,
                    RowReleaseTest::synchronize,
                    "TransactionSynchronization " + getClass().getName());
            manager.addListener(new TransactionExecutionListener() {});
            assertKept(
                    manager,
                    () -> {},
                    "TransactionExecutionListener " + getClass().getName());
        }
    }

    @Test
    @SuppressWarnings("serial")
    void keepsARowOfAnUnknownManagerOrProvider() throws SQLException {
        assertKept(new JdbcTransactionManager(source) {}, () -> {}, "does not know");
        assertKept(new JpaTransactionManager(factory) {}, () -> {}, "does not know");
        EntityManagerFactory other = proxy(EntityManagerFactory.class, (_, _) -> {
            EntityManager session = factory.createEntityManager();
            return proxy(EntityManager.class, (called, given) -> called.invoke(session, given));
        });
        var manager = new JpaTransactionManager();
        manager.setEntityManagerFactory(other);
        manager.setJpaDialect(jpa().getJpaDialect());
        manager.setDataSource(source);
        assertKept(manager, () -> {}, "cannot see the callbacks");
    }

    @Test
    @SuppressWarnings("serial")
    void keepsARowWithCallbacksOfHibernate() throws SQLException {
        assertKept(jpa(), () -> session().addEventListeners(new SessionEventListener() {}), "SessionEventListener");
        Synchronization synchronization = proxy(Synchronization.class, (_, _) -> null);
        assertKept(jpa(), () -> session().getTransaction().registerSynchronization(synchronization), "own Transaction");
        TransactionObserver observer = proxy(TransactionObserver.class, (_, _) -> null);
        assertKept(jpa(), () -> session().getTransactionCoordinator().addObserver(observer), "own Transaction");
        assertKept(jpa(), () -> entities.createQuery("DELETE FROM stock").executeUpdate(), "work left");
        try (var intercepted = factory(Map.of("hibernate.session_factory.interceptor", new Interceptor() {}))) {
            assertKept(
                    new JpaTransactionManager(intercepted),
                    () -> {},
                    "Interceptor " + getClass().getName());
        }
    }

    @Test
    void optimisticLockIsStillChecked(Stack stack) throws SQLException {
        try (Transaction transaction = begin(jpa())) {
            entities.find(Stock.class, 1, LockModeType.OPTIMISTIC);
            entities.persist(new Stock(2));
            transaction.flush();
            assertThat(transaction.releaseRow()).get().asString().contains("OPTIMISTIC");
            stack.execute("UPDATE stock SET version = 1");

            assertThatThrownBy(transaction::commit).hasStackTraceContaining("Optimistic");
        }
        assertThat(ids()).isEqualTo(List.of(1));
    }

    @Test
    void forcedIncrementIsStillMade() throws SQLException {
        try (Transaction transaction = begin(jpa())) {
            entities.find(Stock.class, 1, LockModeType.OPTIMISTIC_FORCE_INCREMENT);
            transaction.flush();
            transaction.releaseRow();
            transaction.commit();
        }
        assertThat(new JdbcTemplate(source).queryForObject("SELECT version FROM stock", Integer.class))
                .isOne();
    }

    private void assertKept(PlatformTransactionManager manager, Runnable handler, String cause) throws SQLException {
        assertThat(release(manager, handler)).get().asString().contains(cause);
    }

    private Optional<String> release(PlatformTransactionManager manager, Runnable handler) throws SQLException {
        try (Transaction transaction = begin(manager)) {
            handler.run();
            transaction.flush();
            return transaction.releaseRow();
        }
    }

    private Transaction begin(PlatformTransactionManager manager) {
        return new SpringTransactions(source, manager).begin(source);
    }

    private void persistWith(Runnable afterInsert) {
        Stock stock = new Stock(2);
        stock.afterInsert = afterInsert;
        entities.persist(stock);
    }

    private static void synchronize() {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {});
    }

    private JpaTransactionManager jpa() {
        return new JpaTransactionManager(factory);
    }

    private SessionImplementor session() {
        return Objects.requireNonNull(EntityManagerFactoryUtils.getTransactionalEntityManager(factory))
                .unwrap(SessionImplementor.class);
    }

    private List<?> ids() {
        return new JdbcTemplate(source).queryForList("SELECT id FROM stock ORDER BY id", Integer.class);
    }

    private EntityManagerFactory factory(Map<String, Object> properties) {
        var bean = new LocalContainerEntityManagerFactoryBean();
        bean.setDataSource(source);
        bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        bean.setManagedTypes(PersistenceManagedTypes.of(Stock.class.getName()));
        bean.setJpaPropertyMap(properties);
        bean.afterPropertiesSet();
        return Objects.requireNonNull(bean.getObject());
    }

    private interface Calls {
        @Nullable
        Object answer(Method method, Object[] arguments) throws Exception;
    }

    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    private static <T> T proxy(Class<T> type, Calls calls) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> switch (method.getName()) {
                    case "hashCode" -> System.identityHashCode(self);
                    case "equals" -> self == arguments[0];
                    case "toString" -> type.getName();
                    default -> calls.answer(method, arguments);
                }));
    }
}
