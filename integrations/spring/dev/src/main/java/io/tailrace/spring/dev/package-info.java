/** Starts PostgreSQL, Kafka, engine, router and console for an application's local runs and pipeline tests. */
@NullMarked
package io.tailrace.spring.dev;

import org.jspecify.annotations.NullMarked;
