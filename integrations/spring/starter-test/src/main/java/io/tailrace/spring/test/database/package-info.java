/** Points every Spring Boot test at a database of its own, and keeps it away from Kafka. */
@NullMarked
package io.tailrace.spring.test.database;

import org.jspecify.annotations.NullMarked;
