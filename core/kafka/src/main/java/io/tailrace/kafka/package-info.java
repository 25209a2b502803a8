/**
 * Kafka support shared by the engine, router, executor and operations. Its subpackages build on each other in this
 * order: {@code client}, {@code read}, {@code topic}, and then {@code offsets} and {@code deadletter}. {@code store}
 * holds formats and uses no Kafka client.
 */
@NullMarked
package io.tailrace.kafka;

import org.jspecify.annotations.NullMarked;
