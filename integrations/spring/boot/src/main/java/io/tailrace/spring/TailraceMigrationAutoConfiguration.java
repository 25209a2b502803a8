package io.tailrace.spring;

import io.tailrace.schema.SchemaUpdate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.integration.spring.Customizer;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;
import org.flywaydb.core.api.configuration.ClassicConfiguration;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AbstractDependsOnBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Installs or upgrades Tailrace's schema at the start if {@code tailrace.migrate} is true. With Flyway or Liquibase, that
 * happens on the tool's connection, before the application's own migrations.
 */
@AutoConfiguration(after = TailraceAutoConfiguration.class)
@ConditionalOnBean(TailraceTemplate.class)
public class TailraceMigrationAutoConfiguration {
    /** The bean that exists once the schema is migrated. */
    static final String SCHEMA_BEAN = "tailraceSchema";

    static final String CHECK_BEAN = "tailraceSchemaCheck";

    /** A bean of this type selects {@link SchemaUpdate#withoutSlot}, for the database of a test. */
    public static final class WithoutSlot {}

    /** {@code @ConditionalOnProperty} would take {@code off}, {@code 0} and an empty value for true. */
    static final class Migrates implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment())
                    .bind("tailrace.migrate", Boolean.class)
                    .orElseGet(() -> false);
        }
    }

    static final class DoesNotMigrate implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !new Migrates().matches(context, metadata);
        }
    }

    @Bean
    SpringMigration tailraceMigration(ConfigurableApplicationContext context) {
        return new SpringMigration(context);
    }

    @Bean(SCHEMA_BEAN)
    @Lazy(false)
    @Conditional(Migrates.class)
    InitializingBean tailraceSchema(SpringMigration migration) {
        return migration::runUnlessDone;
    }

    /** {@link InitializationOrder} has no effect in an application without Boot's database initialization. */
    @Bean
    @Conditional(Migrates.class)
    static AbstractDependsOnBeanFactoryPostProcessor tailraceTemplateAwaitsSchema() {
        return new AbstractDependsOnBeanFactoryPostProcessor(TailraceTemplate.class, SCHEMA_BEAN) {};
    }

    @Bean(CHECK_BEAN)
    @Conditional(DoesNotMigrate.class)
    ApplicationListener<ApplicationStartedEvent> tailraceSchemaCheck(SpringMigration migration) {
        return _ -> migration.reportMissingSchema();
    }

    /** Migrating before Flyway has created its history would make it take a shared schema for a used one. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Callback.class)
    @Conditional(Migrates.class)
    static class WithFlyway {
        @Bean
        Callback tailraceFlywayCallback(SpringMigration migration) {
            return new Callback() {
                @Override
                public boolean supports(Event event, Context context) {
                    return event == Event.BEFORE_MIGRATE;
                }

                @Override
                public boolean canHandleInTransaction(Event event, Context context) {
                    return false;
                }

                @Override
                public void handle(Event event, Context context) {
                    migration.runForTool(context.getConfiguration().getDataSource(), context.getConnection());
                }

                @Override
                public String getCallbackName() {
                    return "Tailrace";
                }
            };
        }

        /** A customizer that sets callbacks replaces Boot's list, and so does a class in Flyway's {@code db/callback}. */
        @Bean
        static BeanPostProcessor tailraceKeepsFlywayCallback(ConfigurableListableBeanFactory beans) {
            return new BeanPostProcessor() {
                @Override
                public Object postProcessBeforeInitialization(Object bean, String name) {
                    if (bean instanceof Flyway flyway
                            && isBoots(beans, name)
                            && flyway.getConfiguration() instanceof ClassicConfiguration settings) {
                        Set<Callback> callbacks = new LinkedHashSet<>(List.of(settings.getCallbacks()));
                        if (callbacks.add(beans.getBean("tailraceFlywayCallback", Callback.class))) {
                            settings.setCallbacks(callbacks.toArray(Callback[]::new));
                        }
                    }
                    return bean;
                }
            };
        }

        /** The application's own Flyway may run before its pool can connect, which the callback needs. */
        private static boolean isBoots(ConfigurableListableBeanFactory beans, String name) {
            return beans.containsBeanDefinition(name)
                    && String.valueOf(beans.getBeanDefinition(name).getFactoryBeanName())
                            .startsWith("org.springframework.boot.");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SpringLiquibase.class)
    @Conditional(Migrates.class)
    static class WithLiquibase {
        @Bean
        static BeanPostProcessor tailraceBeforeLiquibase(ObjectProvider<SpringMigration> migration) {
            return new BeanPostProcessor() {
                @Override
                public Object postProcessBeforeInitialization(Object bean, String name) {
                    if (bean instanceof SpringLiquibase liquibase && liquibase.getDataSource() != null) {
                        migrateBeforeUpdate(liquibase, migration.getObject());
                    }
                    return bean;
                }
            };
        }

        /** Liquibase calls its customizer only if it runs, and after it has dropped what it was told to. */
        private static void migrateBeforeUpdate(SpringLiquibase tool, SpringMigration migration) {
            if (tool.isDropFirst() && MigrationGuard.migrates(tool)) {
                migration.refuseDrop(tool.getDataSource(), tool.getDefaultSchema());
            }
            Customizer<Liquibase> earlier = tool.getCustomizer();
            tool.setCustomizer(liquibase -> {
                if (liquibase.getDatabase().getConnection() instanceof JdbcConnection connection) {
                    migration.runForTool(tool.getDataSource(), connection.getWrappedConnection());
                }
                if (earlier != null) {
                    earlier.customize(liquibase);
                }
            });
        }
    }
}
