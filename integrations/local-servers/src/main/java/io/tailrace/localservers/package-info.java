/**
 * Runs real PostgreSQL and Kafka servers locally without Docker, for development, demos and tests. They listen on the
 * loopback address. PostgreSQL has a generated password, and the broker has no login.
 */
@NullMarked
package io.tailrace.localservers;

import org.jspecify.annotations.NullMarked;
