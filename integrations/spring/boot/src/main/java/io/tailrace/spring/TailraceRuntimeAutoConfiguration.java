package io.tailrace.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.schema.PatternDeclaration;
import java.io.IOException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Runs the engine, router or executor, as {@code tailrace.parts} selects, inside a Spring Boot application with its
 * handlers and meter registry.
 */
@AutoConfiguration(after = TailraceHandlersAutoConfiguration.class)
@ConditionalOnClass(Tailrace.class)
@ConditionalOnBean(TailraceTemplate.class)
@EnableConfigurationProperties(TailraceProperties.class)
public class TailraceRuntimeAutoConfiguration {
    @Bean
    RunnerWait tailraceRunnerWait(ConfigurableApplicationContext context) {
        return new RunnerWait(context);
    }

    @Bean
    ShutdownWait tailraceShutdownWait(ConfigurableApplicationContext context) {
        return new ShutdownWait(context);
    }

    @Bean
    ConfigLoader tailraceConfigLoader(ConfigurableApplicationContext context) {
        return new ConfigLoader(context);
    }

    @Bean
    @ConditionalOnMissingBean
    Tailrace.Builder tailraceBuilder(
            ConfigLoader loader, TailraceProperties properties, ObjectProvider<ConfigCustomizer> customizers)
            throws IOException {
        return loader.load(properties.config(), customizers.orderedStream().toList());
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceConfig tailraceConfig(Tailrace.Builder builder) {
        return builder.config();
    }

    /** An application with an executor needs this too, because its web server starts before the executor does. */
    @Bean
    PatternDeclaration tailracePatterns(Tailrace.Builder builder, Handlers handlers, TailraceProperties properties) {
        return DeclaredSettings.patterns(
                builder.config(), handlers, properties.parts().contains(TailraceProperties.Part.EXECUTOR));
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceLifecycle tailraceLifecycle(
            Tailrace.Builder builder,
            Handlers handlers,
            ObjectProvider<MeterRegistry> registry,
            TailraceProperties properties,
            ConfigLoader settings,
            RunnerWait runners,
            Environment environment) {
        Handlers waiting = handlers.toBuilder()
                .beginWhen(() -> runners.isOver() && handlers.mayBegin())
                .build();
        builder.handlers(waiting)
                .keepAlive(environment.getProperty("tailrace.keep-alive", Boolean.class, true))
                .parts(properties.parts().stream()
                        .map(part -> PartType.valueOf(part.name()))
                        .toArray(PartType[]::new));
        registry.ifUnique(builder::meterRegistry);
        if (!handlers.schedules().isEmpty()
                && !properties.parts().isEmpty()
                && !properties.parts().contains(TailraceProperties.Part.EXECUTOR)) {
            System.getLogger(TailraceRuntimeAutoConfiguration.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "@Recurring methods and Schedule beans have no effect in this process, because tailrace.parts has no executor.");
        }
        // The check runs at the start, when Flyway and Liquibase have finished.
        boolean hasExecutor = properties.parts().contains(TailraceProperties.Part.EXECUTOR);
        return new TailraceLifecycle(builder, new StartPreparation(builder, waiting, hasExecutor, settings));
    }
}
