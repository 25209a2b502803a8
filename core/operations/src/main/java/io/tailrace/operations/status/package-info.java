/**
 * Reads slots, positions, lags and dead letter counts from PostgreSQL and Kafka.
 */
@NullMarked
package io.tailrace.operations.status;

import org.jspecify.annotations.NullMarked;
