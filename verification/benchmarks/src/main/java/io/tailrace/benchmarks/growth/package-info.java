/** Measures how time and heap grow with the input. */
@NullMarked
package io.tailrace.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
