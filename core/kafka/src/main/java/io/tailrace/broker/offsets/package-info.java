/** Initializes, saves and restores the offsets of consumer groups, so that a group never skips records unnoticed. */
@NullMarked
package io.tailrace.broker.offsets;

import org.jspecify.annotations.NullMarked;
