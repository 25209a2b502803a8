package io.tailrace.executor.handler;

/** What the three kinds of interceptor all declare. A class that is of several kinds inherits it once. */
public interface RowInterceptor {

    /**
     * Whether this interceptor is correct in a {@linkplain RowHandler#sharesTransaction shared transaction}. There it wraps
     * only the handler's call, whose success may still be rolled back.
     */
    default boolean allowsSharedTransaction() {
        return false;
    }
}
