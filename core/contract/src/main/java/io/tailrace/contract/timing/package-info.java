/**
 * Computes the instants at which a schedule is due, from a cron expression or an interval. It reads no clock.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/commands.md for the design.
 */
@NullMarked
package io.tailrace.contract.timing;

import org.jspecify.annotations.NullMarked;
