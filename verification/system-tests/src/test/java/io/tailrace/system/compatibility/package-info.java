/**
 * Tests Tailrace with earlier releases, with the oldest supported libraries, and on tables taken over from Debezium.
 */
@NullMarked
package io.tailrace.system.compatibility;

import org.jspecify.annotations.NullMarked;
