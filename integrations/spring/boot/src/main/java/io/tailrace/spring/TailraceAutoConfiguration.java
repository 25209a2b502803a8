package io.tailrace.spring;

import io.tailrace.client.OriginProvider;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.trace.Tracing;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Origin;
import io.tailrace.schema.Declarations;
import io.tailrace.schema.PatternDeclaration;
import io.tailrace.spring.settings.SpringSettings;
import javax.sql.DataSource;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.transaction.PlatformTransactionManager;

/** Provides a {@link TailraceTemplate} for the application's {@link TailraceDatabase}. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration",
            "org.springframework.boot.jackson2.autoconfigure.Jackson2AutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
@ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
@Conditional(DatabaseChoice.IsClear.class)
@EnableConfigurationProperties(TailraceProperties.class)
@Import({
    TransactionEnds.ManagerBeans.class,
    OriginConfigurations.FromSecurity.class,
    OriginConfigurations.FromHandler.class,
    OriginConfigurations.FromTracer.class,
    PayloadCheck.class,
    PayloadWriterConfigurations.Jackson3.class,
    PayloadWriterConfigurations.Jackson2.class
})
public class TailraceAutoConfiguration {
    @Bean(DatabaseChoice.DEFAULT_BEAN)
    @ConditionalOnMissingBean
    TailraceDatabase tailraceDatabase(ListableBeanFactory beans) {
        return DatabaseChoice.choose(beans);
    }

    @Bean
    @ConditionalOnMissingBean
    OriginProvider tailraceOrigin(
            ObjectProvider<OriginConfigurations.OriginDecorator> decorators, ObjectProvider<TenantHolder> tenants) {
        OriginProvider origin = () -> Origin.NONE;
        for (var decorator : decorators.orderedStream().toList()) {
            origin = decorator.decorate(origin);
        }
        return OriginConfigurations.withTenant(origin, tenants.getIfAvailable());
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceClient tailraceClient(
            ObjectProvider<TailraceConfig> config,
            OriginProvider origin,
            ObjectProvider<TenantHolder> tenants,
            ObjectProvider<Tracing> tracing,
            ConfigurableEnvironment environment,
            ObjectProvider<PayloadWriter> writers,
            PayloadCheck check) {
        // The application's own provider may not know the tenant.
        OriginProvider withTenant = OriginConfigurations.withTenant(origin, tenants.getIfAvailable());
        TailraceClient.Builder client =
                TailraceClient.builder().origin(withTenant).tracing(tracing.getIfAvailable());
        SpringSettings settings = new SpringSettings(environment);
        TailraceConfig given = config.getIfAvailable(settings::forClient);
        settings.requireKnown();
        client.tables(given.sources().getFirst().tables())
                .outboxMode(given.outbox().mode());
        writers.ifUnique(writer -> client.json(check.around(writer)::write));
        return client.build();
    }

    @Bean
    @ConditionalOnMissingBean // A parent context's listener already receives this context's events.
    @ConditionalOnProperty(name = "tailrace.application-events", matchIfMissing = true)
    static TypedEventListener tailraceTypedEventListener(
            ObjectProvider<TailraceTemplate> templates, ConfigurableApplicationContext context) {
        return new TypedEventListener(templates, context);
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceTemplate tailraceTemplate(
            TailraceClient client,
            ListableBeanFactory beans,
            ObjectProvider<PayloadWriter> writers,
            PayloadCheck check,
            Declarations declarations) {
        DataSource dataSource = DatabaseChoice.dataSource(beans);
        PlatformTransactionManager manager = new LateTransactionManager(() -> beans.getBean(TailraceDatabase.class));
        PayloadWriter writer = writers.getIfAvailable();
        TailraceTemplate template = writer == null
                ? new TailraceTemplate(client, dataSource, manager)
                : new TailraceTemplate(client, dataSource, manager, check.around(writer));
        template.declareFirst(declarations);
        return template;
    }

    @Bean
    Declarations tailraceDeclarations(
            ObjectProvider<TailraceConfig> config, ConfigurableEnvironment environment, ListableBeanFactory beans) {
        return new Declarations(
                config.getIfAvailable(new SpringSettings(environment)::forSecrets), DatabaseChoice.dataSource(beans));
    }

    /** Runs after the application's migrations, and before its web server and its runners. */
    @Bean
    SmartInitializingSingleton tailraceDeclares(
            Declarations declarations,
            ObjectProvider<PatternDeclaration> patterns,
            ObjectProvider<TailraceMigrationAutoConfiguration.WithoutSlot> offlineTest) {
        return () -> {
            // A test in which no part runs must not change the subscriptions of the database that it uses.
            if (offlineTest.getIfAvailable() == null) {
                patterns.ifAvailable(declarations::add);
            }
            declarations.start();
        };
    }
}
