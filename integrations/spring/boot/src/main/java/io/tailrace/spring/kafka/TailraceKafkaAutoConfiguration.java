package io.tailrace.spring.kafka;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.config.KafkaListenerContainerFactory;

/** Provides the factory for {@code @KafkaListener(containerFactory = "tailraceListeners")}. Other listeners are not affected. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration",
            "org.springframework.boot.jackson2.autoconfigure.Jackson2AutoConfiguration",
            "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration"
        })
@ConditionalOnClass(KafkaListenerContainerFactory.class)
@ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
@Import({PayloadReaderConfigurations.Jackson3.class, PayloadReaderConfigurations.Jackson2.class})
public class TailraceKafkaAutoConfiguration {
    /** Found only by name, so that the application can still inject its own factory by type. */
    @Bean(autowireCandidate = false)
    KafkaListenerContainerFactory<?> tailraceListeners(ApplicationContext context) {
        return new EventListenerFactory(context);
    }
}
