package io.tailrace.client;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the record component, field or method without parameters that gives a typed row its {@linkplain Row#key ordering key}. The
 * key is the value's {@code toString()}. A type has at most one, and the value must not be null.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
// Without PARAMETER, Kotlin puts the annotation of a constructor property on its field.
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface OrderingKey {}
