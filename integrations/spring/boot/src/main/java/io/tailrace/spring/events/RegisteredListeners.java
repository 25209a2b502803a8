package io.tailrace.spring.events;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.transaction.event.TransactionalApplicationListener;

/** Asks Spring whether the application listens to an event, so that other events are spared the search for forwarders. Thread-safe. */
public final class RegisteredListeners {
    private record Answer(List<ApplicationListener<?>> among, boolean isListened) {}

    private final ApplicationContext context;
    private final Class<?> ownListener;
    private final Map<ResolvableType, Answer> answers = new ConcurrentHashMap<>();
    private final Set<Object> followed = ConcurrentHashMap.newKeySet();

    public RegisteredListeners(ApplicationContext context, Class<?> ownListener) {
        this.context = context;
        this.ownListener = ownListener;
    }

    /** Returns whether the event has listeners, and has the transactional ones report to {@link Deliveries}. */
    public boolean follow(ApplicationEvent event, String name) {
        List<ApplicationListener<?>> all;
        try {
            all = List.copyOf(((AbstractApplicationContext) context).getApplicationListeners());
        } catch (RuntimeException unknown) {
            // The context is of another kind, or another thread is changing the set, which Spring does not guard.
            return true;
        }
        return answers.compute(
                        ResolvableType.forInstance(event),
                        (type, known) -> known != null && known.among().equals(all) ? known : search(type, name, all))
                .isListened();
    }

    private Answer search(ResolvableType type, String name, List<ApplicationListener<?>> all) {
        boolean isListened = false;
        for (ApplicationListener<?> listener : all) {
            if (new GenericApplicationListenerAdapter(listener).supportsEventType(type) && isOfApplication(listener)) {
                isListened = true;
                if (listener instanceof ApplicationListenerMethodAdapter method) {
                    AsyncListeners.register(name, method.getListenerId());
                }
                if (listener instanceof TransactionalApplicationListener<?> inPhase && followed.add(inPhase)) {
                    inPhase.addCallback(new Deliveries());
                }
            }
        }
        return new Answer(all, isListened);
    }

    /** Some of Spring's own listeners take every event. Its adapters and lambdas stand for the application's. */
    private boolean isOfApplication(ApplicationListener<?> listener) {
        Class<?> type = listener.getClass();
        return listener instanceof ApplicationListenerMethodAdapter
                || listener instanceof TransactionalApplicationListener
                || type.getName().startsWith(ApplicationListener.class.getName())
                || !new GenericApplicationListenerAdapter(listener).supportsEventType(ApplicationEvent.class)
                || !(type == ownListener
                        || SpringClasses.contain(type.getName(), context)
                        || type.getName().startsWith("io.tailrace.modulith."));
    }
}
