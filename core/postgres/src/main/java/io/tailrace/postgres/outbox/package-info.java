/** Reads events back from the outbox table. */
@NullMarked
package io.tailrace.postgres.outbox;

import org.jspecify.annotations.NullMarked;
