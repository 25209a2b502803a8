/**
 * The executor's proof: commands fail, wait, become dead letters and are replayed while executors are killed and outages occur.
 * {@code Load} schedules, {@code Strikes} kills, and {@code Judge} compares the handlers' effects with the commands.
 */
@NullMarked
package io.tailrace.proof.commands;

import org.jspecify.annotations.NullMarked;
