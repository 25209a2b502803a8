package io.tailrace.modulith;

import io.tailrace.client.OutboxHook;
import io.tailrace.contract.StartRefused;
import io.tailrace.spring.TailraceTemplate;
import io.tailrace.spring.events.Forwarding;
import io.tailrace.spring.events.SpringClasses;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.core.EventSerializer;
import org.springframework.util.function.SingletonSupplier;

/**
 * Writes each application event that Spring Modulith externalizes to the outbox, in the publisher's transaction.
 * Thread-safe.
 */
final class OutboxListener implements ApplicationListener<ApplicationEvent>, Ordered, SmartInitializingSingleton {
    private final EventExternalizationConfiguration configuration;
    private final BeanFactory beans;

    // Resolved late: the first event creates this listener, possibly while the data source is being created.
    private final SingletonSupplier<TailraceTemplate> tailrace;
    private final SingletonSupplier<EventConverter> converter;

    OutboxListener(EventExternalizationConfiguration configuration, BeanFactory beans) {
        this.configuration = configuration;
        this.beans = beans;
        tailrace = SingletonSupplier.of(() -> require(beans, TailraceTemplate.class, "configure a primary DataSource"));
        converter = SingletonSupplier.of(() -> new EventConverter(
                configuration, require(beans, EventSerializer.class, "add spring-modulith-events-jackson"), beans));
    }

    @Override
    public void afterSingletonsInstantiated() {
        tailrace.obtain();
        converter.obtain();
    }

    @Override
    public void onApplicationEvent(ApplicationEvent published) {
        if (published instanceof PayloadApplicationEvent<?> wrapper) {
            publishIfSelected(wrapper.getPayload());
        } else if (!isSprings(published.getClass(), beans)) {
            // A broad selection also matches Spring's lifecycle events, which have no transaction.
            publishIfSelected(published);
        }
    }

    /** The transaction is bound to the publisher's thread. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Runs first, so that an event precedes the events that its other listeners publish. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    static boolean isSprings(Class<?> type, BeanFactory beans) {
        return SpringClasses.contain(type.getName(), beans)
                && !AnnotatedElementUtils.hasAnnotation(type, Externalized.class);
    }

    private void publishIfSelected(Object event) {
        if (configuration.supports(event)) {
            try {
                tailrace.obtain().publish(converter.obtain().convert(event));
            } catch (RuntimeException e) {
                throw Forwarding.failCommit(e);
            }
            OutboxHook.hasRow(event);
        }
    }

    private static <T> T require(BeanFactory beans, Class<T> type, String fix) {
        return beans.getBeanProvider(type).getIfAvailable(() -> {
            throw new StartRefused("Modulith's outbox mode needs a bean of type %s: %s, or define the bean"
                    .formatted(type.getSimpleName(), fix));
        });
    }
}
