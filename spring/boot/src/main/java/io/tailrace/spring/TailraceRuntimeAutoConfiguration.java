package io.tailrace.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.parts.PartType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.util.ResourceUtils;

/** Runs the parts of {@code tailrace.parts} with the application's handlers and meter registry. */
@AutoConfiguration(after = TailraceHandlersAutoConfiguration.class)
@ConditionalOnClass(Tailrace.class)
@ConditionalOnBean(TailraceTemplate.class)
public class TailraceRuntimeAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    Tailrace.Builder tailraceBuilder(ApplicationContext context) throws IOException {
        String location = context.getEnvironment().getProperty("tailrace.config", "classpath:tailrace.yml");
        // A plain path is a file, as $TAILRACE_CONFIG is for the command line.
        Resource file =
                ResourceUtils.isUrl(location) ? context.getResource(location) : new FileSystemResource(location);
        if (!file.exists()) {
            throw new StartRefused(
                    location + " does not exist: set tailrace.config to a file or a classpath: location");
        }
        try {
            return file.isFile()
                    ? Tailrace.builder(file.getFile().toPath())
                    : Tailrace.builder(ConfigFile.read(location, file.getContentAsString(StandardCharsets.UTF_8)));
        } catch (InvalidConfigException invalid) {
            throw new StartRefused(String.valueOf(invalid.getMessage()));
        }
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceConfig tailraceConfig(Tailrace.Builder builder) {
        return builder.config();
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceLifecycle tailraceLifecycle(
            Tailrace.Builder builder,
            Handlers handlers,
            DataSource dataSource,
            ObjectProvider<MeterRegistry> registry,
            Environment environment)
            throws SQLException {
        requireSourceDatabase(builder.config(), dataSource);
        Binder.get(environment).bind("tailrace.parts", PartType[].class).ifBound(builder::parts);
        registry.ifUnique(builder::meterRegistry);
        return new TailraceLifecycle(builder.handlers(handlers));
    }

    /** Claims run on the application's connections, and would not find the rows of another database. */
    private static void requireSourceDatabase(TailraceConfig config, DataSource dataSource) throws SQLException {
        List<String> configured =
                config.sources().stream().map(SourceConfig::database).toList();
        try (Connection connection = dataSource.getConnection()) {
            if (!configured.equals(List.of(connection.getCatalog()))) {
                throw new StartRefused(
                        "the DataSource connects to %s, but tailrace.config names %s: configure that database as the only source"
                                .formatted(connection.getCatalog(), configured));
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static class HealthConfiguration {
        /** An outage of Kafka is only a detail, because it must not take the application out of service. */
        @Bean
        @ConditionalOnMissingBean(name = "tailraceHealthIndicator")
        HealthIndicator tailraceHealthIndicator(TailraceLifecycle tailrace) {
            return () -> {
                var parts = tailrace.health();
                boolean failed = parts.values().stream().anyMatch(part -> part.state() == State.FAILED);
                return (failed ? Health.down() : Health.up()).withDetails(parts).build();
            };
        }
    }
}
