/**
 * Looks after the router's topics beside the stream threads: measures, recreates and trims them, and sees to it that
 * compaction deletes removed payloads but no dead letter.
 *
 * <p>See docs/design/kafka-state.md for the design.
 */
@NullMarked
package io.tailrace.router.background;

import org.jspecify.annotations.NullMarked;
