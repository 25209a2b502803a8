/** Checks delivery guarantees in tests by comparing committed rows with consumed records. Uses no product code. */
@NullMarked
package io.tailrace.testkit.guarantees;

import org.jspecify.annotations.NullMarked;
