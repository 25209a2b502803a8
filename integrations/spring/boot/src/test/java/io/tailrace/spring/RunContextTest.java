package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Command;
import io.tailrace.client.OriginProvider;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.spring.JpaTransactionsTest.Effect;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Handlers run for the tenant and the user of their row, under Hibernate's multi-tenancy by schema. */
@RealParts
class RunContextTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    @AfterEach
    void forgetTenant() {
        TENANT.remove();
    }

    @ParameterizedTest
    @CsvSource({"methods, nobody, ada [ROLE_CLERK]", "all, ada [ROLE_CLERK], ada [ROLE_CLERK]", "none, nobody, nobody"})
    void restoresTenantAndUser(String restore, String userOfInterface, String userOfMethod, Stack stack)
            throws Exception {
        application(stack)
                .withPropertyValues("tailrace.restore-user=" + restore)
                .withBean(TenantHolder.class, () -> TenantHolder.of(TENANT))
                .run(context -> {
                    dispatch(context, stack, "shop.sold");
                    dispatch(context, stack, "shop.paid");

                    var jdbc = new JdbcTemplate(context.getBean(DataSource.class));
                    assertThat(jdbc.queryForList("SELECT id FROM north.effect")).hasSize(2);
                    assertThat(jdbc.queryForList("SELECT id FROM public.effect"))
                            .isEmpty();
                    assertThat(context.getBean(Billing.class).users).containsExactly(userOfInterface, userOfMethod);
                    assertThat(jdbc.queryForList(
                                    "SELECT DISTINCT tenant_id || user_id FROM tailrace.internal_command",
                                    String.class))
                            .containsExactlyInAnyOrder("northada", "southada");
                    assertThat(TENANT.get()).isNull();
                    assertThat(SecurityContextHolder.getContext().getAuthentication())
                            .isNull();
                });
    }

    @Test
    void fastPathLeavesTheRequestsEntityManagerAlone(Stack stack) throws Exception {
        application(stack)
                .withBean(TenantHolder.class, () -> TenantHolder.of(TENANT))
                .run(context -> {
                    var factory = context.getBean(EntityManagerFactory.class);
                    try (var entities = factory.createEntityManager()) {
                        // This is what open-in-view does for a request.
                        var request = new EntityManagerHolder(entities);
                        TransactionSynchronizationManager.bindResource(factory, request);
                        entities.persist(new Effect(99));

                        dispatch(context, stack, "shop.paid");

                        assertThat(TransactionSynchronizationManager.getResource(factory))
                                .isSameAs(request);
                    } finally {
                        TransactionSynchronizationManager.unbindResourceIfPossible(factory);
                    }
                    var jdbc = new JdbcTemplate(context.getBean(DataSource.class));
                    assertThat(jdbc.queryForList("SELECT id FROM public.effect"))
                            .isEmpty();
                    assertThat(jdbc.queryForList("SELECT id FROM north.effect")).hasSize(1);
                });
    }

    @Test
    void findsTheHolderOfALaterAutoConfiguration(Stack stack) throws Exception {
        expectTenants(application(stack).withConfiguration(AutoConfigurations.of(LateHolder.class)), stack);
    }

    @Test
    void addsTheTenantToTheApplicationsOwnOrigin(Stack stack) throws Exception {
        expectTenants(
                application(stack)
                        .withBean(TenantHolder.class, () -> TenantHolder.of(TENANT))
                        .withBean(OriginProvider.class, () -> () -> Origin.NONE),
                stack);
    }

    private static void expectTenants(ApplicationContextRunner application, Stack stack) {
        application.run(context -> {
            dispatch(context, stack, "shop.paid");
            assertThat(new JdbcTemplate(context.getBean(DataSource.class))
                            .queryForList("SELECT tenant_id FROM tailrace.internal_command", String.class))
                    .containsExactlyInAnyOrder("north", "south");
        });
    }

    @Test
    void refusesOwnHandlersThatIgnoreTheHolder(Stack stack) throws Exception {
        application(stack)
                .withBean(TenantHolder.class, () -> TenantHolder.of(TENANT))
                .withBean(Handlers.class, () -> Handlers.builder().build())
                .run(context -> assertThat(context).getFailure().hasMessageContaining("aroundRuns"));
    }

    @Test
    void refusesTenantsWithoutAHolderOnlyIfHandlersWouldGetTheWrongOne(Stack stack) throws Exception {
        ApplicationContextRunner application = application(stack);
        application.run(context -> assertThat(context).getFailure().hasMessageContaining("TenantHolder"));

        // The class of a proxy is outside Tailrace's packages, as an application's class is.
        RunInterceptor passing = (_, next) -> next.proceed();
        Object own = new ProxyFactory(passing).getProxy();
        for (ApplicationContextRunner correct : List.of(
                application.withPropertyValues("tailrace.parts="),
                withoutHandlers(stack),
                withoutHandlers(stack).withBean(HandlerMethodsTest.Calling.class),
                application.withInitializer(context -> context.getBeanFactory().registerSingleton("own", own)),
                application.withUserConfiguration(JdbcTransactions.class))) {
            correct.run(context -> assertThat(context).hasNotFailed());
        }
    }

    /** Hibernate then asks for the tenant inside the handler. */
    static class JdbcTransactions {
        @Bean
        TailraceDatabase database(DataSource source) {
            return new TailraceDatabase(source, new DataSourceTransactionManager(source));
        }
    }

    private static ApplicationContextRunner application(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        stack.execute(
                "CREATE TABLE effect (id int PRIMARY KEY, count int)",
                "CREATE SCHEMA north",
                "CREATE TABLE north.effect (LIKE effect)");
        return withoutHandlers(stack).withUserConfiguration(Sales.class, Billing.class);
    }

    private static ApplicationContextRunner withoutHandlers(Stack stack) {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(TailraceAutoConfiguration.class, TailraceHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> JpaTransactionsTest.dataSource(stack))
                .withUserConfiguration(Application.class);
    }

    private static void dispatch(ApplicationContext context, Stack stack, String name) throws SQLException {
        assertThat(errorOf(context, stack, name)).isEmpty();
    }

    /** The fast path begins its transactions as a worker does. */
    static Optional<?> errorOf(ApplicationContext context, Stack stack, String name) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, payload, tenant_id, user_id, user_roles) VALUES ('%s', '%s', '{}', 'north', 'ada', 'ROLE_CLERK')"
                        .formatted(id, name));
        var config = ConfigFile.read("test", """
                namespace: shop
                source: {database: unused, user: unused}
                kafka: {bootstrap-servers: 'unused.invalid:9092'}
                subscriptions: {billing: {events: [shop.*]}}""");
        try (var fast = new FastPath(
                config, "billing", context.getBean(Handlers.class), new SimpleMeterRegistry(), Clock.systemUTC())) {
            return fast.dispatch(context.getBean(DataSource.class), List.of(id))
                    .get(0)
                    .error();
        }
    }

    @AutoConfiguration(after = TailraceHandlersAutoConfiguration.class)
    static class LateHolder {
        @Bean
        TenantHolder tenantHolder() {
            return TenantHolder.of(TENANT);
        }
    }

    @TailraceEvent("shop.paid")
    record Paid() {}

    static class Billing {
        final List<String> users = new ArrayList<>();
        private final EntityManagerFactory factory;
        private final TailraceTemplate tailrace;

        Billing(EntityManagerFactory factory, TailraceTemplate tailrace) {
            this.factory = factory;
            this.tailrace = tailrace;
        }

        @OnEvent(subscription = "billing")
        Result bill(Paid paid) {
            Authentication user = SecurityContextHolder.getContext().getAuthentication();
            users.add(user == null ? "nobody" : user.getName() + " " + user.getAuthorities());
            SharedEntityManagerCreator.createSharedEntityManager(factory).persist(new Effect(users.size()));
            tailrace.schedule(Command.of("report"));
            TENANT.set("south");
            tailrace.schedule(Command.of("report"));
            return Result.success();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Sales {
        @Bean
        EventHandler sold(Billing billing) {
            return EventHandler.of("billing", "shop.sold", Paid.class, (paid, _) -> billing.bill(paid));
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Application {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(
                DataSource source, TailraceTemplate forEntityListeners) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Effect.class.getName()));
            var schemas = new Schemas(source);
            factory.setJpaPropertyMap(Map.of(
                    "hibernate.multi_tenant_connection_provider",
                    schemas,
                    "hibernate.tenant_identifier_resolver",
                    schemas));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    private static final class Schemas extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String>
            implements CurrentTenantIdentifierResolver<String> {
        private static final long serialVersionUID = 1L;

        private final transient DataSource source;

        Schemas(DataSource source) {
            this.source = source;
        }

        @Override
        public Connection getConnection(String tenant) throws SQLException {
            Connection connection = source.getConnection();
            connection.setSchema(tenant);
            return connection;
        }

        @Override
        protected DataSource selectAnyDataSource() {
            return source;
        }

        @Override
        protected DataSource selectDataSource(String tenant) {
            return source;
        }

        @Override
        public String resolveCurrentTenantIdentifier() {
            return Objects.requireNonNullElse(TENANT.get(), "public");
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }
}
