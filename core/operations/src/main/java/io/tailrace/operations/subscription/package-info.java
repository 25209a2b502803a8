/**
 * Sends past events to a subscription again, and deletes the state of a removed subscription.
 */
@NullMarked
package io.tailrace.operations.subscription;

import org.jspecify.annotations.NullMarked;
