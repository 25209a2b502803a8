/**
 * Creates Kafka clients from validated settings, and classifies and explains their errors.
 *
 * <p>See docs/design/kafka-clients.md for the design.
 */
@NullMarked
package io.tailrace.kafka.client;

import org.jspecify.annotations.NullMarked;
