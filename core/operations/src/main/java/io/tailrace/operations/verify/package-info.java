/**
 * Holds the tables against the topics, and accounts for each row of a time window.
 *
 * <p>{@link io.tailrace.operations.verify.Verifier} is the entry. This package shares formats and Kafka clients with
 * the parts, but none of the code that routes, recovers or reconciles rows: a fault there must not hide itself here.
 * docs/run/verify.md describes the verdicts.
 */
@NullMarked
package io.tailrace.operations.verify;

import org.jspecify.annotations.NullMarked;
