package io.tailrace.executor.method;

import java.lang.annotation.Documented;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The retry policy of an annotated method. What it omits comes from the configuration. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({})
public @interface Retry {
    /** The delay before the first retry, such as {@code 10s}. It doubles with each further one. */
    String base() default "";

    /** The longest delay. */
    String cap() default "";

    /** The number of failed attempts after which the row becomes a dead letter. */
    int maxAttempts() default 0;

    /** Whether later rows of the key then wait for an operator, as by default ({@code halt-key}), or {@code continue}. */
    String onDeadLetter() default "";
}
