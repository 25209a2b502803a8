/** Gives the simulation access to the package-private statements of a rename. */
@NullMarked
package io.tailrace.operations.rename;

import org.jspecify.annotations.NullMarked;
