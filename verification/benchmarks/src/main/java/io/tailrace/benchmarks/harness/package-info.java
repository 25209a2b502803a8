/** Runs one measurement: the servers and their tables, the rows, the contender's JVM, and the readers that check and time its output. */
@NullMarked
package io.tailrace.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
