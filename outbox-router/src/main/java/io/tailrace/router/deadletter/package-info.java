/** Keeps the dead letters of rows that share an id from being lost to compaction. */
@NullMarked
package io.tailrace.router.deadletter;

import org.jspecify.annotations.NullMarked;
