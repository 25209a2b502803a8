/**
 * Two Spring Boot services with JPA that do the same work, one with Tailrace's starter and one with db-scheduler's.
 */
@NullMarked
package io.tailrace.benchmarks.spring;

import org.jspecify.annotations.NullMarked;
