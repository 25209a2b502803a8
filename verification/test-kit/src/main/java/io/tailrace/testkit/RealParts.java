package io.tailrace.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a test class that uses the shared PostgreSQL and Kafka servers. Each test with a {@link Stack} parameter gets a
 * fresh one. The class gets the tag {@code servers}, so {@code mvn verify} runs only its tests that are tagged
 * {@code smoke}, and leaves the others to {@code .ci/run}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Tag("servers")
@ExtendWith(StackExtension.class)
public @interface RealParts {}
