package io.tailrace.client;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Makes a record or class an event, whose payload is the object as JSON. Subclasses need their own annotation. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface TailraceEvent {
    /** The event's name, such as {@code sales.order-placed}, without a version suffix. Rows store it, so keep it when the type is renamed. */
    String value();

    /** The payload's version, which is written as the event's version. */
    int version() default 1;
}
