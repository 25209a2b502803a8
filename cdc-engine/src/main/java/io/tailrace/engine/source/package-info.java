/**
 * Accesses the source database and decides which engine may stream (the lease), whether that is safe (the preflight
 * check) and from where (the position).
 *
 * <p>Before streaming, {@link io.tailrace.engine.source.PreflightCheck} compares {@link
 * io.tailrace.engine.source.SourceState} with the last run's {@link io.tailrace.engine.source.WalPosition}. A refusal
 * names the gap and the commands that recover from it.
 */
@NullMarked
package io.tailrace.engine.source;

import org.jspecify.annotations.NullMarked;
