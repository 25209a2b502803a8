/** Writes the events that Spring Modulith externalizes to the outbox. */
@NullMarked
package io.tailrace.modulith;

import org.jspecify.annotations.NullMarked;
