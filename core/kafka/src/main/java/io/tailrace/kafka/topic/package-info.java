/**
 * Defines, creates and checks Tailrace's topics, and keeps what must be remembered about them in the operations topic.
 *
 * <p>See docs/design/kafka-state.md for the design.
 */
@NullMarked
package io.tailrace.kafka.topic;

import org.jspecify.annotations.NullMarked;
