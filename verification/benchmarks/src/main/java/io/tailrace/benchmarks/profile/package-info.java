/** Breaks down a benchmark's CPU time from its flight recording ({@code run profile}). */
@NullMarked
package io.tailrace.benchmarks.profile;

import org.jspecify.annotations.NullMarked;
