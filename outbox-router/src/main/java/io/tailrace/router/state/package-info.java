/**
 * A task's state besides its lanes. {@link io.tailrace.router.state.DueIndex} is the index of scheduled commands and lane timers.
 * {@link io.tailrace.router.state.HistorySection} lists what else a task remembers. All of it is written in the transaction of the record that caused it.
 */
@NullMarked
package io.tailrace.router.state;

import org.jspecify.annotations.NullMarked;
