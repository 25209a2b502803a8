/** Tracks which topics and channels the router can write to, and which records Kafka has rejected. */
@NullMarked
package io.tailrace.router.destination;

import org.jspecify.annotations.NullMarked;
