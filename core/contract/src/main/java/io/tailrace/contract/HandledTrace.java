package io.tailrace.contract;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives every client on a handler's thread the {@code tracestate} of the handled row. An origin carries only the {@code
 * traceparent}, and Trace Context forbids passing that on unchanged with another state.
 */
public final class HandledTrace {
    private static final ScopedValue<Function<String, Optional<String>>> STATES = ScopedValue.newInstance();

    private HandledTrace() {}

    /** Returns the handled row's state if this is its {@code traceparent}. */
    public static Optional<String> stateOf(@Nullable String traceparent) {
        return STATES.isBound() && traceparent != null ? STATES.get().apply(traceparent) : Optional.empty();
    }

    /** Runs {@code work}, during which {@code states} answers {@link #stateOf} on this thread. */
    public static <T> T within(Function<String, Optional<String>> states, Callable<T> work) throws Exception {
        return ScopedValue.where(STATES, states).call(work::call);
    }
}
