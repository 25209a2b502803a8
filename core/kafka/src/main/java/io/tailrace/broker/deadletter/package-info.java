/** Defines how a dead letter is identified, and which records of a dead letter topic are current. */
@NullMarked
package io.tailrace.broker.deadletter;

import org.jspecify.annotations.NullMarked;
