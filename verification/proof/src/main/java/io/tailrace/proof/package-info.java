/**
 * Crash tests for users to run: a part is killed at the moments where a crash could lose, duplicate or reorder a row. Then the tables are
 * compared with the topics. PostgreSQL with {@code fsync}, the broker, the processes and the signals are real.
 *
 * <p>Every proof runs on a {@link io.tailrace.proof.Testbed} and returns a {@link io.tailrace.proof.ProofResult}. The engine's proof is in
 * this package, the others are in {@code router}, {@code commands} and {@code deployments}.
 */
@NullMarked
package io.tailrace.proof;

import org.jspecify.annotations.NullMarked;
