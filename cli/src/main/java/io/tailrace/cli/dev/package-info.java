/** The verb {@code dev}: all parts on an embedded PostgreSQL and Kafka, with data that is kept. */
@NullMarked
package io.tailrace.cli.dev;

import org.jspecify.annotations.NullMarked;
