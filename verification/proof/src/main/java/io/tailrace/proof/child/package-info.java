/**
 * The child JVMs that crash tests kill: engine, unmodified Debezium, router and executor. Each reports its progress and
 * is told where to block through {@link io.tailrace.proof.child.ParentChannel}.
 */
@NullMarked
package io.tailrace.proof.child;

import org.jspecify.annotations.NullMarked;
