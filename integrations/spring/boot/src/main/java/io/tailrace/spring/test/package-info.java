/**
 * Runs handlers in Spring's test transaction. Needs the test starter or {@code io.tailrace:testing}.
 *
 * <p>This package is for applications.
 */
@NullMarked
package io.tailrace.spring.test;

import org.jspecify.annotations.NullMarked;
