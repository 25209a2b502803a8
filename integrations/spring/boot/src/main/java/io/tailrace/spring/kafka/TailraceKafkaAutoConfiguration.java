package io.tailrace.spring.kafka;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.util.ReflectionUtils;

/** Provides the factory for {@code @KafkaListener(containerFactory = "tailraceListeners")}. Other listeners are not affected. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration",
            "org.springframework.boot.jackson2.autoconfigure.Jackson2AutoConfiguration"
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

    /** Spring Kafka finds a listener only when its bean is created, so a lazy one would never read an event. */
    @Bean
    static LazyInitializationExcludeFilter tailraceEagerListeners() {
        return (_, _, type) -> hasTypedListener(type);
    }

    private static boolean hasTypedListener(Class<?> type) {
        Method[] methods;
        try {
            methods = ReflectionUtils.getAllDeclaredMethods(type);
        } catch (IllegalStateException lacksALibrary) {
            // Such a bean cannot be created, which does no harm while it stays lazy.
            return false;
        }
        return Stream.<AnnotatedElement>concat(Stream.of(type), Stream.of(methods))
                .flatMap(place ->
                        AnnotatedElementUtils.findMergedRepeatableAnnotations(place, KafkaListener.class).stream())
                .anyMatch(listener -> listener.containerFactory().equals("tailraceListeners"));
    }
}
