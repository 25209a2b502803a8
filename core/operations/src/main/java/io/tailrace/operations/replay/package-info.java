/** Replays, skips, discards and expires dead letters. {@link DeadLetterAdmin} is the entry point. */
@NullMarked
package io.tailrace.operations.replay;

import org.jspecify.annotations.NullMarked;
