/** Shows, pauses, starts and removes schedules for operators. */
@NullMarked
package io.tailrace.operations.schedule;

import org.jspecify.annotations.NullMarked;
