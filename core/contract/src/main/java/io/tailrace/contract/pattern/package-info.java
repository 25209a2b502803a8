/**
 * Says which events a subscription takes, since when, and which of its patterns a start may open.
 *
 * <p>See docs/design/patterns.md for the design.
 */
@NullMarked
package io.tailrace.contract.pattern;

import org.jspecify.annotations.NullMarked;
