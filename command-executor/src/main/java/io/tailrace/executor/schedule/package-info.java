/** Declares the executor's schedules, and inserts the commands of those that are due. */
@NullMarked
package io.tailrace.executor.schedule;

import org.jspecify.annotations.NullMarked;
