package io.tailrace.modulith;

import io.tailrace.spring.TailraceTemplate;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.ExternalizationMode;

/** Publishes externalized events through {@link TailraceTemplate} if Modulith's mode is {@code outbox}. */
@AutoConfiguration
@ConditionalOnProperty(
        name = {"tailrace.enabled", "spring.modulith.events.externalization.enabled"},
        matchIfMissing = true)
public class TailraceModulithAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean // A parent context's listener already receives this context's events.
    @ConditionalOnProperty(name = ExternalizationMode.PROPERTY, havingValue = "outbox")
    OutboxListener tailraceOutboxListener(EventExternalizationConfiguration configuration, BeanFactory beans) {
        return new OutboxListener(configuration, beans);
    }

    /** Binding refuses a misspelled mode, with which Modulith would silently externalize nothing. */
    @Bean
    ModeCheck tailraceModulithModeCheck(Environment environment, ListableBeanFactory beans) {
        return new ModeCheck(
                Binder.get(environment)
                        .bind(ExternalizationMode.PROPERTY, ExternalizationMode.class)
                        .isBound(),
                beans);
    }
}
