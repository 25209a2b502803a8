package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Command;
import io.tailrace.client.CommandChange;
import io.tailrace.client.CommandState.State;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.spring.JpaTransactionsTest.Effect;
import io.tailrace.spring.test.TailraceTest;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/** Drives Spring's test framework directly, because its JUnit extension needs JUnit 6. */
@RealParts
class TestSliceTest {
    private static @Nullable DataSource database;
    private static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "north");

    @Test
    void runsJpaHandlersAndRollsBack(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        stack.execute("CREATE TABLE effect (id int PRIMARY KEY CHECK (id > 0), count int)");
        database = JpaTransactionsTest.dataSource(stack);
        var framework = new TestContextManager(Cases.class);
        try {
            for (String name : List.of(
                    "followsTheClock",
                    "undoesFailedRuns",
                    "runsSchedules",
                    "seesApplicationEvents",
                    "checksTheTenantWithoutHolder",
                    "followsTheClock")) {
                var cases = new Cases();
                var method = Cases.class.getDeclaredMethod(name);
                framework.prepareTestInstance(cases);
                framework.beforeTestMethod(cases, method);
                try {
                    method.invoke(cases);
                } finally {
                    framework.afterTestMethod(cases, method, null);
                }
            }
        } finally {
            framework.afterTestClass();
        }
    }

    @TailraceEvent("sales.placed")
    record Placed(int order) {}

    @TailraceCommand("announce")
    record Announce(int order) {}

    /** Passes its event or command on to Spring's listeners, and publishes another event. */
    record Relay(ApplicationEventPublisher events) {
        @OnCommand
        void announce(Announce command) {
            events.publishEvent(command);
        }

        @OnEvent(subscription = "relay")
        Result relay(Placed placed) {
            events.publishEvent(placed);
            if (placed.order() > 0) {
                events.publishEvent(new Placed(-placed.order()));
            }
            return placed.order() == 13 ? Result.rejected("unlucky") : Result.success();
        }
    }

    private record Resolver() implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return Objects.requireNonNull(TENANT.get());
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }

    @TailraceTest
    @DirtiesContext
    @TestPropertySource(properties = {"tailrace.config=classpath:test-slice.yml", "spring.main.banner-mode=off"})
    static class Cases {
        @Autowired
        TailraceTesting testing;

        @Autowired
        TailraceTemplate tailrace;

        @Autowired
        EntityManager entities;

        @Autowired
        Clock clock;

        @Autowired
        ApplicationEventPublisher events;

        void followsTheClock() throws SQLException {
            assertThat(clock.instant()).isBefore(Instant.now().plus(Duration.ofDays(1)));
            List<UUID> ids = tailrace.scheduleAll(List.of(save(1), save(2), save(3)), Duration.ofDays(1));
            assertThat(tailrace.cancel(ids.get(1))).isEqualTo(CommandChange.OK);
            tailrace.reschedule(ids.get(2), Duration.ofDays(9));
            testing.drain().none();
            testing.advance(Duration.ofDays(2));
            assertThat(clock.instant()).isAfter(Instant.now().plus(Duration.ofDays(1)));
            assertThat(testing.drain().only().outcome()).isEqualTo(Run.Outcome.COMPLETED);
            assertThat(saved()).containsExactly(1);
            assertThat(ids)
                    .map(id -> tailrace.commandState(id).orElseThrow().state())
                    .containsExactly(State.COMPLETED, State.CANCELLED, State.WAITING);
            assertThat(testing.published().only().origin().causationId())
                    .isEqualTo(ids.get(0).toString());
        }

        void undoesFailedRuns() throws SQLException {
            entities.persist(new Effect(1));
            assertThat(testing.run(save(13)).error().orElseThrow()).contains("rollback-only");
            assertThat(testing.run(save(-1)).error().orElseThrow()).contains("effect_id_check");
            assertThat(testing.run(save(2)).error()).isEmpty();
            assertThat(saved()).containsExactly(1, 2);
        }

        void seesApplicationEvents() throws SQLException {
            events.publishEvent(new Placed(1));
            events.publishEvent(new Placed(13));
            testing.drain();
            assertThat(testing.published(Placed.class))
                    .extracting(Placed::order)
                    .containsExactly(1, 13, -1);

            assertThat(testing.run(tailrace.command(new Announce(1))).error()).isEmpty();
            assertThatThrownBy(() -> events.publishEvent(new Announce(2))).hasMessageContaining("It is a command");
            assertThat(testing.published(Placed.class)).hasSize(3);
        }

        void runsSchedules() throws SQLException {
            testing.startSchedules();
            testing.advance(Duration.ofDays(1));
            assertThat(testing.drain()).hasSize(2);
            assertThat(saved()).containsExactly(7, 8);
        }

        void checksTheTenantWithoutHolder() {
            TENANT.set("south");
            try {
                assertThatThrownBy(() -> testing.run(save(1)))
                        .hasMessageContainingAll("tenant south", "opened for north");
            } finally {
                TENANT.remove();
            }
        }

        private List<Integer> saved() {
            return entities.createQuery("SELECT id FROM effect ORDER BY id", Integer.class)
                    .getResultList();
        }

        private static Command save(int id) {
            return Command.of("save").json(Integer.toString(id));
        }

        @Configuration(proxyBeanMethods = false)
        static class Application {
            @Bean
            Relay relay(ApplicationEventPublisher events) {
                return new Relay(events);
            }

            @Bean
            JsonMapper mapper() {
                return JsonMapper.shared();
            }

            @Bean
            Schedule daily() {
                return Schedule.cron("from-bean", "save", "@daily").json("8");
            }

            @Bean
            DataSource dataSource() {
                return Objects.requireNonNull(database);
            }

            @Bean
            LocalContainerEntityManagerFactoryBean factory(DataSource source) {
                var factory = new LocalContainerEntityManagerFactoryBean();
                factory.setDataSource(source);
                factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
                factory.setManagedTypes(PersistenceManagedTypes.of(Effect.class.getName()));
                factory.getJpaPropertyMap().put("hibernate.tenant_identifier_resolver", new Resolver());
                return factory;
            }

            @Bean
            JpaTransactionManager transactionManager(EntityManagerFactory factory) {
                return new JpaTransactionManager(factory);
            }

            @Bean
            CommandHandler save(
                    JpaTransactionManager manager, EntityManager entities, TailraceTemplate tailrace, Clock clock) {
                Event saved =
                        Event.of("shop.saved").header("started", clock.instant().toString());
                return CommandHandler.of("save", Integer.class, (id, _) -> {
                    tailrace.publishAll(List.of(saved));
                    entities.persist(new Effect(id));
                    if (id == 13) {
                        new TransactionTemplate(manager).executeWithoutResult(TransactionStatus::setRollbackOnly);
                    }
                    return Result.success();
                });
            }
        }
    }
}
