package io.tailrace.modulith;

import io.tailrace.client.TailraceEvent;
import io.tailrace.spring.events.Forwarding;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.ExternalizationMode;
import org.springframework.modulith.events.core.ConditionalEventListener;
import org.springframework.util.function.SingletonSupplier;

/**
 * Refuses an externalized event that nothing would send, because Modulith's mode is not set. The start cannot tell whether
 * the application has such events. Thread-safe.
 */
final class ModeCheck implements ApplicationListener<ApplicationEvent>, Ordered, SmartInitializingSingleton {
    private final boolean hasMode;
    private final ListableBeanFactory beans;
    private final SingletonSupplier<Boolean> hasBroker;
    private final SingletonSupplier<EventExternalizationConfiguration> configuration;

    ModeCheck(boolean hasMode, ListableBeanFactory beans) {
        this.hasMode = hasMode;
        this.beans = beans;
        // The listeners of Modulith's broker modules have no other public type in common.
        hasBroker = SingletonSupplier.of(() ->
                BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ConditionalEventListener.class, true, false)
                                .length
                        > 0);
        configuration = SingletonSupplier.of(() -> beans.getBeanProvider(EventExternalizationConfiguration.class)
                .getIfUnique(EventExternalizationConfiguration::disabled));
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (!hasMode && hasBroker.obtain()) {
            LoggerFactory.getLogger(ModeCheck.class)
                    .warn(
                            "Modulith sends its events to the broker without Tailrace, because {} is not set. Set it to outbox.",
                            ExternalizationMode.PROPERTY);
        }
    }

    @Override
    public void onApplicationEvent(ApplicationEvent published) {
        Object event = published instanceof PayloadApplicationEvent<?> wrapper ? wrapper.getPayload() : published;
        Class<?> type = event.getClass();
        // A broad selection also matches Spring's lifecycle events. The starter writes the row of a typed event.
        if (hasMode || OutboxListener.isSprings(type, beans) || type.isAnnotationPresent(TailraceEvent.class)) {
            return;
        }
        if (!hasBroker.obtain() && configuration.obtain().supports(event)) {
            throw Forwarding.failCommit(new IllegalStateException(
                    "%s is externalized, but nothing would send it, because %s is not set. Set it to outbox."
                            .formatted(type.getName(), ExternalizationMode.PROPERTY)));
        }
    }

    /** The publisher must get the exception. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Runs first, so that no other listener acts on a refused event. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
