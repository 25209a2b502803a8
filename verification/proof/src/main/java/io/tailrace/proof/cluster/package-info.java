/**
 * The cluster's crash test: three brokers and two of each part run with their defaults, while each is killed, frozen
 * or restarted. It checks every row, and measures how long each fault delays one.
 */
@NullMarked
package io.tailrace.proof.cluster;

import org.jspecify.annotations.NullMarked;
