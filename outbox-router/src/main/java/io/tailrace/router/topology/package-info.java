/**
 * Runs the router on Kafka Streams. This is the only package that depends on Kafka Streams, and it contains no routing
 * rules. {@link io.tailrace.router.topology.RouterTopology} defines the topology. The other classes adapt its stores
 * and clients, initialize offsets, monitor topics and recover from outages.
 */
@NullMarked
package io.tailrace.router.topology;

import org.jspecify.annotations.NullMarked;
