/** Reads, filters and groups dead letters. The package {@code replay} changes them. */
@NullMarked
package io.tailrace.operations.deadletter;

import org.jspecify.annotations.NullMarked;
