/**
 * The annotations that make an application's methods handlers, and the search for such methods.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/applications.md for the design.
 */
@NullMarked
package io.tailrace.executor.method;

import org.jspecify.annotations.NullMarked;
