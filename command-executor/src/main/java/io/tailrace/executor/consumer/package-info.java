/**
 * Consumes due commands and subscribed events from Kafka and hands them to the queue of the workers. An offset is
 * committed only when all earlier records are settled. The offset metadata tells a partition's next owner which rows
 * are unfinished, and whether the previous owner stopped cleanly.
 */
@NullMarked
package io.tailrace.executor.consumer;

import org.jspecify.annotations.NullMarked;
