/**
 * Lists, replays, skips, discards and expires dead letters. {@code DeadLetterAdmin} is the entry point.
 */
@NullMarked
package io.tailrace.operations.deadletter;

import org.jspecify.annotations.NullMarked;
