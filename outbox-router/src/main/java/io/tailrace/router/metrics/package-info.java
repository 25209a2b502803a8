/** The router's metrics: throughput, blocked keys, backlog and dead letters, all in base units. */
@NullMarked
package io.tailrace.router.metrics;

import org.jspecify.annotations.NullMarked;
