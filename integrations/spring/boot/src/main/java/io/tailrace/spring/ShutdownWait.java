package io.tailrace.spring;

import java.util.List;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Waits for running handlers after the web server has waited for its requests. Tailrace begins to stop before that, so
 * the two waits overlap, and together fit into the time that a platform gives a process. Thread-safe.
 */
final class ShutdownWait implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    /** Boot's constant is in its module for web servers, which an application may lack. */
    private static final int GRACEFUL_SHUTDOWN_PHASE = DEFAULT_PHASE - 1024;

    private final ApplicationContext context;

    /** Not injected, because Spring would then stop this bean first. */
    private volatile List<TailraceLifecycle> awaited = List.of();

    ShutdownWait(ApplicationContext context) {
        this.context = context;
    }

    @Override
    public void start() {
        awaited = List.copyOf(context.getBeansOfType(TailraceLifecycle.class).values());
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (context.equals(event.getApplicationContext())) {
            awaited.forEach(TailraceLifecycle::awaitLater);
        }
    }

    @Override
    public void stop() {
        awaited.forEach(TailraceLifecycle::stop);
        awaited = List.of();
    }

    @Override
    public boolean isRunning() {
        return !awaited.isEmpty();
    }

    @Override
    public int getPhase() {
        return GRACEFUL_SHUTDOWN_PHASE - 1;
    }
}
