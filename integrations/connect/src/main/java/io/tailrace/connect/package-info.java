/**
 * Runs the engine as a Kafka Connect source connector. Connect's producer writes the records and the position.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/engine.md for the design.
 */
@NullMarked
package io.tailrace.connect;

import org.jspecify.annotations.NullMarked;
