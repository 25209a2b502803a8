/** Benchmarks that compare Tailrace with alternative tools and upper bounds, on the same rows and the same machine. */
@NullMarked
package io.tailrace.benchmarks;

import org.jspecify.annotations.NullMarked;
