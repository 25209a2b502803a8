/**
 * Initializes, saves and restores the offsets of consumer groups, so that a group never skips records unnoticed, and
 * tells from them how far a group has read.
 *
 * <p>See docs/design/kafka-state.md for the design.
 */
@NullMarked
package io.tailrace.kafka.offsets;

import org.jspecify.annotations.NullMarked;
