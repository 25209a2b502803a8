/**
 * Starts PostgreSQL, Kafka, engine, router and console for an application's local runs and pipeline tests.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/applications.md for the design.
 */
@NullMarked
package io.tailrace.spring.dev;

import org.jspecify.annotations.NullMarked;
