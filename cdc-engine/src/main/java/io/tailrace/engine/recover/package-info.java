/**
 * Recovers from a gap in the capture: replaces the slot, publishes the missing rows from the tables and stores the new
 * slot's position.
 *
 * <p>{@link io.tailrace.engine.recover.Recovery} runs the steps. {@link io.tailrace.engine.recover.RawMemory} reads the
 * raw topics, and {@link io.tailrace.engine.source.Comparison} compares them with the tables inside the database.
 */
@NullMarked
package io.tailrace.engine.recover;

import org.jspecify.annotations.NullMarked;
