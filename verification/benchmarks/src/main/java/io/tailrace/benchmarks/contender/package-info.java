/**
 * The code that runs in a benchmark's child JVM: one contender's pipeline, and the measurement of its time, CPU and
 * heap.
 */
@NullMarked
package io.tailrace.benchmarks.contender;

import org.jspecify.annotations.NullMarked;
