/** Defines all meters of the executor and the fast path. */
@NullMarked
package io.tailrace.executor.metrics;

import org.jspecify.annotations.NullMarked;
