/** Gives the simulation access to the package-private statements of a reconciliation. */
@NullMarked
package io.tailrace.operations.reconcile;

import org.jspecify.annotations.NullMarked;
