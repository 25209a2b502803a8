package io.tailrace.executor.handler;

import java.lang.reflect.Method;

/** Implemented by a {@link CommandHandler} or {@link EventHandler} that calls an annotated method. */
public interface MethodHandler {
    /** Returns the method as the application declared it. */
    Method method();
}
