/** Caches what pages read from PostgreSQL and Kafka, so that viewers share each read. */
@NullMarked
package io.tailrace.console.data;

import org.jspecify.annotations.NullMarked;
