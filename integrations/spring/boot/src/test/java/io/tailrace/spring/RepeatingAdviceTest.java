package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.postgres.Sql;
import io.tailrace.spring.JpaTransactionsTest.Effect;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.NameMatchMethodPointcut;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A handler's writes happen once under advice that repeats, skips or nests its call. */
@RealParts
class RepeatingAdviceTest {
    private static final AtomicInteger CALLS = new AtomicInteger();

    @EnableResilientMethods(proxyTargetClass = true)
    @EnableTransactionManagement(proxyTargetClass = true)
    @EnableCaching
    static class Application {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource source) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Effect.class.getName()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }

        @Bean
        CacheManager caches() {
            return new ConcurrentMapCacheManager();
        }

        /** Has advice of the application's own, which repeats for a result, and lies on a second proxy. */
        @Bean
        EventHandler own(Work work) {
            EventHandler target = EventHandler.of("billing", "shop.own", Map.class, (_, _) -> {
                work.save();
                return CALLS.incrementAndGet() == 1 ? Result.failure("flaky") : Result.success();
            });
            var factory = new ProxyFactory(new ProxyFactory(target).getProxy());
            factory.addAdvice((MethodInterceptor) call -> {
                Object first = ((ProxyMethodInvocation) call).invocableClone().proceed();
                return first instanceof Result.Failure ? call.proceed() : first;
            });
            factory.setFrozen(true);
            return (EventHandler) factory.getProxy();
        }

        /** Its advice calls it twice on purpose, as for each of two tenants. */
        @Bean
        EventHandler each(Work work) {
            return twice("shop.each", work::save, MethodInvocation::proceed);
        }

        @Bean
        EventHandler checked(Work work) {
            return twice("shop.checked", work::save, call -> {
                Object result = call.proceed();
                failOnce();
                return result;
            });
        }

        @Bean
        EventHandler published(ApplicationEventPublisher events) {
            Runnable body = () -> {
                events.publishEvent(new Noted(1));
                throw new IllegalStateException("flaky " + CALLS.get());
            };
            return twice("shop.published", body, MethodInvocation::proceed);
        }

        /** After this event, the handler's own adds no callback to the transaction. */
        @Bean
        EventInterceptor audit(ApplicationEventPublisher events) {
            return (event, next) -> {
                if (event.name().equals("shop.published")) {
                    events.publishEvent(new Noted(0));
                }
                return next.proceed();
            };
        }

        @Bean
        PayloadWriter writer() {
            return _ -> "{\"step\":0}";
        }

        @Bean
        @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
        Refreshed refreshed() {
            return new Refreshed();
        }
    }

    @TailraceEvent("sales.noted")
    record Noted(int step) {}

    private static EventHandler twice(String name, Runnable body, MethodInterceptor inner) {
        var factory = new ProxyFactory(EventHandler.of("billing", name, Map.class, (_, _) -> {
            body.run();
            return Result.success();
        }));
        MethodInterceptor outer = call -> {
            try {
                ((ProxyMethodInvocation) call).invocableClone().proceed();
            } catch (IllegalStateException flaky) {
                // The second call is then a retry.
            }
            CALLS.incrementAndGet();
            return call.proceed();
        };
        for (MethodInterceptor advice : List.of(outer, inner)) {
            factory.addAdvisor(
                    new DefaultPointcutAdvisor(new NameMatchMethodPointcut().addMethodName("handle"), advice));
        }
        return (EventHandler) factory.getProxy();
    }

    static class Refreshed {
        @Retryable(delay = 0)
        @OnEvent(subscription = "billing", events = "shop.scoped")
        public void scoped(Connection connection) throws SQLException {
            Sql.run(connection, "INSERT INTO effect VALUES (%d)".formatted(CALLS.get()));
            failOnce();
        }
    }

    static class Work {
        private final EntityManager entities;

        Work(EntityManagerFactory factory) {
            entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        }

        void save() {
            entities.persist(new Effect(CALLS.get()));
        }

        @Retryable(delay = 0)
        @OnEvent(subscription = "billing", events = "shop.saved")
        void saved() {
            save();
            failOnce();
        }

        @Retryable(delay = 0)
        @Transactional
        @OnEvent(subscription = "billing", events = "shop.joined")
        void joined() {
            unwritten();
        }

        @Retryable(delay = 0)
        @OnEvent(subscription = "billing", events = "shop.callback")
        void callback() {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {});
            unwritten();
        }

        @Retryable(delay = 0)
        @OnEvent(subscription = "billing", events = "shop.unwritten")
        void unwritten() {
            entities.find(Effect.class, 7);
            failOnce();
            save();
        }

        @Retryable(delay = 0)
        @OnEvent(subscription = "billing", events = "shop.late")
        void late() {
            unwritten();
            if (CALLS.get() == 2) {
                throw new IllegalStateException("flaky");
            }
        }

        @Cacheable("runs")
        @OnEvent(subscription = "billing", events = "shop.cached")
        public void cached() {
            save();
        }

        @Transactional(propagation = Propagation.NESTED)
        @OnEvent(subscription = "billing", events = "shop.nested")
        void nested() {
            save();
        }
    }

    private static void failOnce() {
        if (CALLS.incrementAndGet() == 1) {
            throw new IllegalStateException("flaky");
        }
    }

    @Test
    void aRunCommitsTheWritesOfOneCallOrNone(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        stack.execute("CREATE TABLE effect (id int PRIMARY KEY, count int)");
        new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(TailraceAutoConfiguration.class, TailraceHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> JpaTransactionsTest.dataSource(stack))
                .withUserConfiguration(Application.class, Work.class)
                .run(context -> {
                    var softly = new SoftAssertions();
                    for (String name : List.of("saved", "joined", "callback", "late", "own", "scoped")) {
                        softly.assertThat(run(context, stack, name))
                                .as(name)
                                .startsWith("0 rows")
                                .contains("flaky");
                    }
                    for (String name : List.of("unwritten", "nested", "cached", "cached", "checked")) {
                        softly.assertThat(run(context, stack, name)).as(name).isEqualTo("1 rows");
                    }
                    softly.assertThat(run(context, stack, "each")).isEqualTo("2 rows");
                    softly.assertThat(run(context, stack, "published")).contains("flaky 0");
                    softly.assertAll();

                    CALLS.set(0);
                    new TransactionTemplate(context.getBean(JpaTransactionManager.class))
                            .executeWithoutResult(
                                    _ -> context.getBean(Work.class).saved());
                    assertThat(CALLS).as("the application's own call").hasValue(2);
                });
    }

    @EnableResilientMethods(proxyTargetClass = true)
    static class Charges {
        @Retryable(delay = 0)
        @OnCommand(name = "charge", external = true)
        void charge(ExternalContext command) {
            command.publish(new Noted(CALLS.get()));
            failOnce();
        }
    }

    @Test
    void anExternalHandlerAnswersOnlyWithItsLastCall(Stack stack) throws SQLException {
        CALLS.set(0);
        HandlerMethodsTest.run(stack, beans -> beans.withUserConfiguration(Charges.class), (_, testing) -> {
            testing.run(Command.of("charge"));

            assertThat(testing.published(Noted.class)).containsExactly(new Noted(1));
        });
    }

    private static String run(ApplicationContext context, Stack stack, String name) throws SQLException {
        CALLS.set(0);
        Optional<?> error = RunContextTest.errorOf(context, stack, "shop." + name);
        int rows = new JdbcTemplate(context.getBean(DataSource.class)).update("DELETE FROM effect");
        return rows + " rows" + error.map(text -> ": " + text).orElse("");
    }
}
