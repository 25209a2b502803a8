/**
 * Gives a subscription another name, under which it continues where it was, and moves or ends single patterns.
 *
 * <p>See docs/design/patterns.md for the design.
 */
@NullMarked
package io.tailrace.operations.rename;

import org.jspecify.annotations.NullMarked;
