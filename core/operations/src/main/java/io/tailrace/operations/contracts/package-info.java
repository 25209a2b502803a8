/** Tries contracts on the events of the raw topic, and registers their schemas. */
@NullMarked
package io.tailrace.operations.contracts;

import org.jspecify.annotations.NullMarked;
