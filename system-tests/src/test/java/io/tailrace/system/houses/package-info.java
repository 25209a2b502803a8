/** Runs one workload on several server setups, with the rights of docs/run/rights.md. No class here is thread-safe unless it says so. */
@NullMarked
package io.tailrace.system.houses;

import org.jspecify.annotations.NullMarked;
