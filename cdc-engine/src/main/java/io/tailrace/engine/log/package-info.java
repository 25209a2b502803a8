/**
 * Reads the WAL with embedded Debezium. {@link io.tailrace.engine.log.LogStream} runs Debezium, queues the decoded
 * changes and passes them in batches to a {@link io.tailrace.engine.log.LogStream.ChangeSink}. No other package depends
 * on Debezium.
 *
 * <p>When upgrading Debezium, first review {@link LogTap}, {@link LogTask}, {@link TappedConnection} and {@link
 * CommittedOffsets}. Then run the engine's proof with every fault.
 */
@NullMarked
package io.tailrace.engine.log;

import org.jspecify.annotations.NullMarked;
