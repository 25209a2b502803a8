package io.tailrace.executor.handler;

/** A handler that an integration has put around the application's own. For Tailrace's own modules. */
public interface HandlerWrapper {
    /** Returns the handler that the application registered. */
    CommandHandler wrapped();

    /** Returns the class that the application wrote. */
    Class<?> applicationClass();

    /** The same for an event handler. */
    interface OfEvents {
        EventHandler wrapped();

        Class<?> applicationClass();
    }

    /** Names a registered object in a message: by its annotated method, or else by the application's class. */
    static String describe(Object owner) {
        return MethodAdapter.describe(owner);
    }
}
