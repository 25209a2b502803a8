/**
 * Runs one workload on several server setups, with the rights of docs/run/rights.md. Classes are not thread-safe unless
 * documented otherwise.
 */
@NullMarked
package io.tailrace.system.setups;

import org.jspecify.annotations.NullMarked;
