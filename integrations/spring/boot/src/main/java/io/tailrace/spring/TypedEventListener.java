package io.tailrace.spring;

import io.tailrace.client.OutboxHook;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.spring.events.AsyncListeners;
import io.tailrace.spring.events.Deliveries;
import io.tailrace.spring.events.Forwarding;
import io.tailrace.spring.events.KafkaConsumers;
import io.tailrace.spring.events.RegisteredListeners;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.function.SingletonSupplier;

/**
 * Writes the objects with {@link TailraceEvent} that pass through Spring's {@code publishEvent} to the outbox, and throws
 * for one that would get no row. Thread-safe.
 */
final class TypedEventListener implements ApplicationListener<ApplicationEvent>, Ordered {
    private static final System.Logger LOG = System.getLogger(TypedEventListener.class.getName());

    /** Resolved late: the first event creates this listener, possibly while the data source is being created. */
    private final ObjectProvider<TailraceTemplate> templates;

    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private final Set<Class<?>> passedOn = ConcurrentHashMap.newKeySet();

    private final SingletonSupplier<KafkaConsumers> consumers;
    private final RegisteredListeners listeners;

    /** Whether the application has stated that every event is to have its row. */
    private final boolean always;

    /** The names whose rows only the application's listeners write. */
    private final Set<String> forwarded;

    TypedEventListener(ObjectProvider<TailraceTemplate> templates, ConfigurableApplicationContext context) {
        Binder settings = Binder.get(context.getEnvironment());
        this.always = context.getEnvironment().getProperty("tailrace.application-events", Boolean.class, false);
        this.forwarded = settings.bind("tailrace.forwarded-events", Bindable.setOf(String.class))
                .orElseGet(Set::of);
        this.consumers = SingletonSupplier.of(() -> new KafkaConsumers(context.getBeanFactory()));
        this.listeners = new RegisteredListeners(context, getClass());
        this.templates = templates;
        OutboxHook.install(new Forwarding());
    }

    @Override
    public void onApplicationEvent(ApplicationEvent published) {
        Object event = Deliveries.next(published);
        String name = Forwarding.nameOf(event.getClass());
        if (name == null) {
            return;
        }
        boolean hasRow = false;
        try {
            hasRow = !forwarded.contains(name) && !isPassedOn(event) && publish(published, event, name);
        } catch (RuntimeException e) {
            throw Forwarding.failCommit(e);
        } finally {
            if (!hasRow) {
                AsyncListeners.publishedWithoutRow(name);
            }
        }
    }

    /** The transaction is bound to the publisher's thread. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Follows the Modulith adapter, and precedes the listeners that forward the event or publish others in response. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE + 1;
    }

    /** Whoever passes a received event on to Spring's listeners would otherwise receive it again, without end. */
    private boolean isPassedOn(Object event) {
        boolean hasRow = !Forwarding.needsRow(event);
        if (hasRow && passedOn.add(event.getClass())) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "publishEvent writes no second row for an object of {0} that was received or already has its row."
                            + " If you have changed the object into a new one, pass it to TailraceTemplate.",
                    event.getClass().getName());
        }
        return hasRow;
    }

    /** Returns false if the application has written the object before, and no transaction is left to pair the two in. */
    private boolean publish(ApplicationEvent published, Object event, String name) {
        Class<?> type = event.getClass();
        if (!type.isAnnotationPresent(TailraceEvent.class)) {
            throw new IllegalArgumentException(noRow(
                    type,
                    name,
                    AnnotationUtils.findAnnotation(type, TailraceCommand.class) != null
                            ? "It is a command. Pass it to TailraceTemplate.schedule."
                            : "Only its supertype has @TailraceEvent. Give it its own."));
        }
        boolean isWritten = Forwarding.takeWrite(event);
        if (!always && !isWritten) {
            consumers.obtain().runningConsumerOf(type).ifPresent(consumer -> {
                throw new IllegalStateException(
                        consumer + " seems to pass on what it has received, and would receive it again without end."
                                + Forwarding.remedyForGuess(name));
            });
        }
        TailraceTemplate bean = templates.getIfUnique();
        if (bean == null) {
            throw new IllegalStateException(
                    noRow(type, name, "There are several TailraceTemplate beans. Mark one @Primary."));
        }
        boolean hasListeners = listeners.follow(published, name);
        try {
            // A proxy of another class loader would not pass a package-private call on.
            (AopProxyUtils.getSingletonTarget(bean) instanceof TailraceTemplate target ? target : bean)
                    .publishByCommit(event, always, hasListeners);
        } catch (IllegalTransactionStateException e) {
            if (isWritten) {
                return false;
            }
            throw new IllegalTransactionStateException(noRow(type, name, String.valueOf(e.getMessage())), e);
        }
        // A listener that drops an event, or writes it in SQL outside the transaction, does nothing that Tailrace could
        // observe.
        if (hasListeners && !always && warned.add(name)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "publishEvent writes rows for " + name + ", which also has listeners in the application."
                            + " Tailrace cannot see every way in which they may filter or forward it."
                            + Forwarding.remedyForGuess(name));
        }
        return true;
    }

    private static String noRow(Class<?> type, String name, String causeAndFix) {
        return "publishEvent cannot write a row for %s. %s If only your listeners are to get it, add %s to tailrace.forwarded-events."
                .formatted(type.getName(), causeAndFix, name);
    }
}
