/**
 * Test support for applications: inspects published events and scheduled commands, and runs handlers on the test's
 * connection with a controllable clock. It uses the real SQL functions and executor rules, without Kafka, router or
 * worker threads.
 *
 * <p>This package is for applications.
 */
@NullMarked
package io.tailrace.testing;

import org.jspecify.annotations.NullMarked;
