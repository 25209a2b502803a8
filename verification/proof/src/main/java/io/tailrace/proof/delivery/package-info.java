/**
 * Compares committed rows with their deliveries, dead letters and replays, for the router's and executor's crash tests.
 * Performs no I/O.
 */
@NullMarked
package io.tailrace.proof.delivery;

import org.jspecify.annotations.NullMarked;
