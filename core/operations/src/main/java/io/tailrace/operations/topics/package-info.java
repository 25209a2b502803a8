/** Moves the records of a stopped installation to other partitions or to another cluster, for the verbs {@code topics}. */
@NullMarked
package io.tailrace.operations.topics;

import org.jspecify.annotations.NullMarked;
