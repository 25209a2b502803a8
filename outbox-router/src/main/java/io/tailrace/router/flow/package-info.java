/**
 * The way of a record through one task.
 *
 * <ol>
 *   <li>{@link io.tailrace.router.flow.Router} selects a flow by the record's topic.
 *   <li>The flow decodes the record and plans what to do: {@code EventFlow} for events, {@code CommandFlow} for commands until they are
 *       due, {@code SubscriptionFlow} for the answers of executors. Planning writes nothing.
 *   <li>The plan, a {@code Deed}, sends its records and writes the stores.
 * </ol>
 */
@NullMarked
package io.tailrace.router.flow;

import org.jspecify.annotations.NullMarked;
