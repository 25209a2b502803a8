package io.tailrace.spring;

import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigCustomizer;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/** Adapts Boot's connection details and health API, each if the application has Boot's module for it. */
@AutoConfiguration(after = TailraceRuntimeAutoConfiguration.class)
@ConditionalOnClass(Tailrace.class)
@ConditionalOnBean(TailraceLifecycle.class)
public class TailraceAdaptersAutoConfiguration {
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(JdbcConnectionDetails.class)
    static class JdbcConfiguration {
        @Bean
        @Order(0)
        ConfigCustomizer tailraceJdbcConnection(
                ObjectProvider<JdbcConnectionDetails> details, ListableBeanFactory beans) {
            return root -> details.ifUnique(jdbc -> DatabaseChoice.ifPrimary(beans)
                    .ifPresent(pool -> SpringConnections.addJdbc(
                            root, jdbc, jdbc.getJdbcUrl(), jdbc.getUsername(), jdbc.getPassword(), pool)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(KafkaConnectionDetails.class)
    static class KafkaConfiguration {
        @SuppressWarnings("removal") // Boot 4.0 and 4.1 lack the replacement.
        @Bean
        @Order(0)
        ConfigCustomizer tailraceKafkaConnection(
                ObjectProvider<KafkaConnectionDetails> details,
                ObjectProvider<KafkaProperties> properties,
                Environment environment) {
            return root -> details.ifUnique(kafka -> {
                KafkaProperties given = properties.getIfUnique(KafkaProperties::new);
                SpringConnections.addKafka(
                        root,
                        kafka,
                        client(kafka.getAdmin(), given.buildAdminProperties()),
                        () -> List.of(
                                client(kafka.getConsumer(), given.buildConsumerProperties()),
                                client(kafka.getProducer(), given.buildProducerProperties())),
                        Binder.get(environment));
            });
        }

        private static SpringKafkaClient client(
                KafkaConnectionDetails.Configuration details, Map<String, Object> properties) {
            return new SpringKafkaClient(
                    details.getBootstrapServers(), details.getSecurityProtocol(), details.getSslBundle(), properties);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
    static class HealthConfiguration {
        @Bean
        @ConditionalOnEnabledHealthIndicator("tailrace")
        @ConditionalOnMissingBean(name = "tailraceHealthIndicator")
        HealthIndicator tailraceHealthIndicator(TailraceLifecycle tailrace) {
            return () -> (tailrace.hasFailed() ? Health.down() : Health.up())
                    .withDetails(tailrace.health())
                    .build();
        }
    }
}
