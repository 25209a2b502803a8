/**
 * Records which events the routers address to each subscription, and tells which records a subscription reads.
 *
 * <p>See docs/design/subscriptions.md for the design.
 */
@NullMarked
package io.tailrace.kafka.subscription;

import org.jspecify.annotations.NullMarked;
