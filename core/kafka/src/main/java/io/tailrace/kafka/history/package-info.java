/**
 * Records what a part does, and keeps it in the history topic.
 *
 * <p>See docs/design/monitoring.md for the design.
 */
@NullMarked
package io.tailrace.kafka.history;

import org.jspecify.annotations.NullMarked;
