/**
 * Defines how a dead letter is identified, and which records of a dead letter topic are current.
 *
 * <p>See docs/design/router.md for the design.
 */
@NullMarked
package io.tailrace.kafka.deadletter;

import org.jspecify.annotations.NullMarked;
