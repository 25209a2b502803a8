/**
 * Configures, starts and stops Kafka Streams, with its group membership and its state directory.
 * {@link RunningTopology} is the entry point.
 */
@NullMarked
package io.tailrace.router.streams;

import org.jspecify.annotations.NullMarked;
