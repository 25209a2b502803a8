package io.tailrace.client;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Makes a record or class a command, whose payload is the object as JSON. Subclasses need their own annotation. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface TailraceCommand {
    /** The command's name, such as {@code send-reminder}, without a version suffix. Rows store it, so keep it when the type is renamed. */
    String value();

    /** The payload's version. From 2 on, it is written as the name's suffix: {@code send-reminder.v2}. */
    int version() default 1;
}
