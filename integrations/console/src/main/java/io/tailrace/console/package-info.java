/**
 * The web console's entry points: its request handler, and the servers that call it.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/monitoring.md for the design.
 */
@NullMarked
package io.tailrace.console;

import org.jspecify.annotations.NullMarked;
