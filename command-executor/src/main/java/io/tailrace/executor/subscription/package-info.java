/**
 * Enrolls a subscription with the routers, keeps its patterns up to date, and plans what it reads before its stream.
 *
 * <p>See docs/design/subscriptions.md for the design.
 */
@NullMarked
package io.tailrace.executor.subscription;

import org.jspecify.annotations.NullMarked;
