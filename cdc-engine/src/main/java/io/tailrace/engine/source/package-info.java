/** Accesses the source database: its state, the replication slot, and the lease that selects the engine that streams. */
@NullMarked
package io.tailrace.engine.source;

import org.jspecify.annotations.NullMarked;
