/** The {@code dev} verb, which runs all parts on an embedded PostgreSQL and Kafka with persistent data. */
@NullMarked
package io.tailrace.cli.dev;

import org.jspecify.annotations.NullMarked;
