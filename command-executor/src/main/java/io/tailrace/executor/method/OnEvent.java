package io.tailrace.executor.method;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a method the handler of an event in one subscription. Its parameters are any of: the payload, an {@code EventContext} or one
 * of its supertypes, and the transaction's {@code Connection}. Returning is success, unless it returns another {@code Result}.
 *
 * <p>Two kinds of write commit together with the event's inbox row, and so happen exactly once: those on the method's {@code Connection}, and
 * those under the application's transaction manager once Tailrace has been {@linkplain
 * io.tailrace.executor.handler.Handlers.Builder#transactions given it}, as by the Spring Boot starter. Any other write commits
 * separately, and can happen twice.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface OnEvent {
    /** The subscription's name. To change it, run {@code tailrace subscriptions rename}. */
    String subscription();

    /** The event names or patterns. Defaults to the name of the payload's {@code @TailraceEvent}. */
    String[] events() default {};

    /**
     * Where the whole subscription starts if it has never run: {@code earliest}, the default, or {@code latest}. Without
     * a value, a new subscription waits if it may be another subscription under a new name.
     */
    String from() default "";

    /** The number of workers of the whole subscription. */
    int workers() default 0;

    /**
     * Whether events of a backlog may run several to a transaction, which is much faster. Set it only if the method is
     * short and has no effect outside the database.
     *
     * @see io.tailrace.executor.handler.RowHandler#sharesTransaction
     */
    boolean sharesTransaction() default false;

    /** The oldest version that the method takes, through upcasters or as it is. By default it takes only its payload type's version. */
    int fromVersion() default 0;

    /** How many runs may start in a period, across all executors, such as {@code 5/s}. */
    String rate() default "";

    /** How many runs may be under way at once, across all executors. */
    int maxRunning() default 0;

    /** Whether {@link #rate} and {@link #maxRunning} count each tenant separately. */
    boolean perTenant() default false;

    /** The roles of which the row's user needs one. By default all users are allowed. */
    String[] roles() default {};

    /** The retry policy of the whole subscription. */
    Retry retry() default @Retry;
}
