/** Runs handlers in Spring's test transaction. Needs the test starter or {@code io.tailrace:testing}. */
@NullMarked
package io.tailrace.spring.test;

import org.jspecify.annotations.NullMarked;
