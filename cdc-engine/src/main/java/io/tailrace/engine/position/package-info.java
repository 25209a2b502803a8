/** The place in the WAL up to which rows are in Kafka, and its stored form. */
@NullMarked
package io.tailrace.engine.position;

import org.jspecify.annotations.NullMarked;
