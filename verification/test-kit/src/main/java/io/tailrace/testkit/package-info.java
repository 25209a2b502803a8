/**
 * Fixtures for integration tests: one PostgreSQL and one broker per JVM, a fresh database and topic prefix per test,
 * and fault injection.
 */
@NullMarked
package io.tailrace.testkit;

import org.jspecify.annotations.NullMarked;
