package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Event;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.runtime.Tailrace;
import io.tailrace.spring.events.PendingEvents;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.PostLoad;
import jakarta.persistence.PostPersist;
import jakarta.persistence.PostRemove;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.PrePersist;
import jakarta.persistence.PreRemove;
import jakarta.persistence.PreUpdate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Writes from the callbacks of entities and transactions, on a pool that does not commit by accident. */
@RealParts
class CallbackWritesTest {
    private static final ThreadLocal<Consumer<String>> CALLBACK = ThreadLocal.withInitial(() -> _ -> {});

    private final LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    private final HikariDataSource pool = new HikariDataSource();
    private final List<String> refusals = new ArrayList<>();
    private JpaTransactionManager manager;
    private EntityManager entities;
    private TailraceTemplate tailrace;

    @MappedSuperclass
    static class Publishing {
        int count;

        @PrePersist
        void prePersist() {
            CALLBACK.get().accept("pre-persist");
        }

        @PostPersist
        void postPersist() {
            CALLBACK.get().accept("post-persist");
        }

        @PreUpdate
        void preUpdate() {
            CALLBACK.get().accept("pre-update");
        }

        @PostUpdate
        void postUpdate() {
            CALLBACK.get().accept("post-update");
        }

        @PreRemove
        void preRemove() {
            CALLBACK.get().accept("pre-remove");
        }

        @PostRemove
        void postRemove() {
            CALLBACK.get().accept("post-remove");
        }

        @PostLoad
        void postLoad() {
            CALLBACK.get().accept("post-load");
        }
    }

    @Entity(name = "item")
    static class Item extends Publishing {
        @Id
        int id = 1;
    }

    @Entity(name = "purchase")
    static class Purchase extends Publishing {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        int id;

        @ManyToOne(cascade = CascadeType.ALL)
        Item item = new Item();
    }

    @BeforeEach
    void open(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        stack.execute(
                "CREATE TABLE item (id int PRIMARY KEY, count int)",
                "CREATE TABLE purchase (id serial PRIMARY KEY, count int, item_id int REFERENCES item)");
        pool.setJdbcUrl(stack.jdbcUrl());
        pool.setAutoCommit(false);
        pool.setMinimumIdle(1);
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Item.class.getName(), Purchase.class.getName()));
        factory.afterPropertiesSet();
        var created = Objects.requireNonNull(factory.getObject());
        manager = new JpaTransactionManager(created);
        entities = SharedEntityManagerCreator.createSharedEntityManager(created);
        var client = TailraceClient.builder().origin(RunningCommand.originOr(() -> Origin.NONE));
        tailrace = new TailraceTemplate(client.build(), pool, manager);
        CALLBACK.set(this::publish);
    }

    @AfterEach
    void close() {
        CALLBACK.remove();
        factory.destroy();
        pool.close();
    }

    @Test
    void eachCallbackWritesOnceInEachKindOfFlush() {
        Map<String, Runnable> flushes = Map.of(
                "explicit", entities::flush,
                "automatic",
                        () -> entities.createQuery("select count(*) from item").getSingleResult(),
                "template", () -> tailrace.cancel(UUID.randomUUID()),
                "commit", () -> {});
        flushes.forEach((kind, flush) -> {
            commit(() -> entities.persist(new Item()), flush);
            assertThat(takeEvents()).as(kind).containsExactly("pre-persist", "post-persist");
            commit(() -> entities.find(Item.class, 1).count++, flush);
            assertThat(takeEvents()).as(kind).containsExactly("post-load", "pre-update", "post-update");
            assertThat(query("SELECT count FROM item")).as(kind).containsExactly("1");
            commit(() -> entities.remove(entities.find(Item.class, 1)), flush);
            assertThat(takeEvents()).as(kind).containsExactly("post-load", "pre-remove", "post-remove");
        });
    }

    @Test
    void identityInsertAndCascadeCommitOrRollBackWithTheirRows() {
        new TransactionTemplate(manager).executeWithoutResult(status -> {
            entities.persist(new Purchase());
            status.setRollbackOnly();
        });
        assertThat(takeEvents()).isEmpty();
        commit(() -> entities.persist(new Purchase()));
        assertThat(takeEvents()).containsExactly("pre-persist", "pre-persist", "post-persist", "post-persist");
        assertThat(query("SELECT item_id FROM purchase")).containsExactly("1");
    }

    @Test
    void rowsOfPendingChangesPrecedeTheWriteThatFlushesThem() {
        commit(
                () -> entities.persist(new Item()),
                () -> entities.unwrap(Session.class).doWork(_ -> publish("own")));
        assertThat(takeEvents()).containsExactly("pre-persist", "post-persist", "own");
    }

    @Test
    void applicationEventsShareOneFlushAndMayComeFromCallbacks() {
        @TailraceEvent("test.typed")
        record Typed(@OrderingKey String step) {}
        var typed = new TailraceTemplate(TailraceClient.create(), pool, manager, _ -> "1");
        var statistics = entities.getEntityManagerFactory()
                .unwrap(SessionFactoryImplementor.class)
                .getStatistics();
        statistics.setStatisticsEnabled(true);
        CALLBACK.set(step -> typed.publishByCommit(new Typed(step), true, true));
        commit(() -> entities.persist(new Item()), () -> List.of("a", "b", "c").forEach(CALLBACK.get()));
        assertThat(takeEvents()).hasSize(5);
        assertThat(statistics.getFlushCount())
                .as("one for the rows, and the commit's")
                .isEqualTo(2);
        // The commit's own flush calls the two callbacks of the update.
        commit(() -> entities.find(Item.class, 1), PendingEvents::write, () -> entities.find(Item.class, 1).count++);
        assertThat(takeEvents()).hasSize(3);
    }

    @Test
    void onlyANewTransactionWritesAfterTheEnd() {
        checkWritesAfterTheEnd(manager);
        // The commit fails in its flush.
        commit(() -> new JdbcTemplate(pool).execute("INSERT INTO item VALUES (1, 0)"));
        assertThatThrownBy(() -> commit(() -> entities.persist(new Item()), () -> writeAfterTheEnd(manager)))
                .hasStackTraceContaining("item_pkey");
        assertOnlyNewTransactionsWrote(1);
    }

    @Test
    void secondManagerBeanIsGuardedToo() {
        var second = new DataSourceTransactionManager(pool);
        second.setTransactionExecutionListeners(List.of());
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TailraceAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool)
                .withBean(
                        "first",
                        PlatformTransactionManager.class,
                        () -> new DataSourceTransactionManager(pool),
                        bean -> bean.setPrimary(true))
                .withBean("second", PlatformTransactionManager.class, () -> second)
                .run(context -> {
                    tailrace = context.getBean(TailraceTemplate.class);
                    checkWritesAfterTheEnd(second);
                    var savepoint = new TransactionTemplate(second);
                    savepoint.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
                    new TransactionTemplate(second).executeWithoutResult(_ -> {
                        savepoint.executeWithoutResult(TransactionStatus::setRollbackOnly);
                        publish("after-savepoint");
                    });
                    assertThat(takeEvents()).containsExactly("after-savepoint");
                });
    }

    @Test
    void hibernatesPostCommitListenerIsAfterTheEnd() {
        CALLBACK.remove();
        entities.getEntityManagerFactory()
                .unwrap(SessionFactoryImplementor.class)
                .getEventEngine()
                .getListenerRegistry()
                .getEventListenerGroup(EventType.POST_COMMIT_INSERT)
                .appendListener(new PostInsertEventListener() {
                    @Override
                    public void onPostInsert(PostInsertEvent event) {
                        tryWrites(manager);
                    }

                    @Override
                    public boolean requiresPostCommitHandling(EntityPersister persister) {
                        return true;
                    }
                });
        commit(() -> entities.persist(new Item()));
        assertOnlyNewTransactionsWrote(1);
    }

    @Test
    void rowsWrittenInAHandlersCommitKeepItsOrigin(Stack stack, @TempDir Path directory) throws Exception {
        var handler = EventHandler.of("billing", "test.cause", Integer.class, (_, _) -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    entities.persist(new Item());
                }
            });
            return Result.success();
        });
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                kafka: {bootstrap-servers: '%s'}
                source: {host: 127.0.0.1, port: %s, database: %s, user: postgres}
                subscriptions: {billing: {events: [test.cause]}}
                """.formatted(
                stack.namespace(), stack.bootstrapServers(), stack.postgres().port(), stack.database()));
        UUID cause = UUID.randomUUID();
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, payload, tenant_id) VALUES ('%s', 'test.cause', '1', 'north')"
                        .formatted(cause));
        var handlers = Handlers.builder()
                .add(handler)
                .transactions(new SpringTransactions(pool, manager))
                .build();
        try (var billing = new FastPath(
                Tailrace.builder(file).config(), "billing", handlers, new SimpleMeterRegistry(), Clock.systemUTC())) {
            assertThat(billing.dispatch(pool, List.of(cause)).get(0).error()).isEmpty();
        }
        assertThat(
                        query(
                                "SELECT concat_ws(' ', tenant_id, causation_id) FROM tailrace.outbox WHERE event_name LIKE '%persist'"))
                .containsExactly("north " + cause, "north " + cause);
        assertThat(RunningCommand.current()).isEmpty();
    }

    private void checkWritesAfterTheEnd(PlatformTransactionManager used) {
        new TransactionTemplate(used).executeWithoutResult(_ -> writeAfterTheEnd(used));
        assertOnlyNewTransactionsWrote(2);
        new TransactionTemplate(used).executeWithoutResult(status -> {
            writeAfterTheEnd(used);
            status.setRollbackOnly();
        });
        assertOnlyNewTransactionsWrote(1);
    }

    private void writeAfterTheEnd(PlatformTransactionManager used) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public int getOrder() {
                return Ordered.HIGHEST_PRECEDENCE;
            }

            @Override
            public void afterCommit() {
                tryWrites(used);
            }

            @Override
            public void afterCompletion(int status) {
                tryWrites(used);
            }
        });
    }

    private void tryWrites(PlatformTransactionManager used) {
        var separate = new TransactionTemplate(used);
        separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        separate.executeWithoutResult(_ -> publish("separate"));
        refusals.add(String.valueOf(catchThrowable(() -> publish("direct"))));
        new TransactionTemplate(used)
                .executeWithoutResult(_ -> refusals.add(String.valueOf(catchThrowable(() -> publish("joined")))));
    }

    private void assertOnlyNewTransactionsWrote(int callbacks) {
        assertThat(refusals).hasSize(2 * callbacks).allMatch(refusal -> refusal.contains("already ended"));
        assertThat(takeEvents()).hasSize(callbacks).containsOnly("separate");
        refusals.clear();
    }

    private void publish(String name) {
        tailrace.publish(Event.of("test." + name).key("item-1"));
    }

    private void commit(Runnable... steps) {
        new TransactionTemplate(manager)
                .executeWithoutResult(_ -> List.of(steps).forEach(Runnable::run));
    }

    private List<String> takeEvents() {
        List<String> names =
                query("SELECT split_part(event_name, '.', 2) FROM tailrace.outbox ORDER BY occurred_at, ctid");
        commit(() -> new JdbcTemplate(pool).execute("DELETE FROM tailrace.outbox"));
        return names;
    }

    private List<String> query(String sql) {
        return new JdbcTemplate(pool).query(sql, (row, _) -> row.getString(1));
    }
}
