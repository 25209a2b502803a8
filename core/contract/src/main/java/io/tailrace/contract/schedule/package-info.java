/**
 * Defines recurring commands, and decides which of their instants run. It reads neither a clock nor a database.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/commands.md for the design.
 */
@NullMarked
package io.tailrace.contract.schedule;

import org.jspecify.annotations.NullMarked;
