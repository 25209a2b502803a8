/**
 * The API with which applications publish events and schedule commands. Rows are written on the application's own
 * connection, so they commit or roll back with its transaction. Start at {@link io.tailrace.client.TailraceClient}.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/database.md and docs/design/commands.md for the design.
 */
@NullMarked
package io.tailrace.client;

import org.jspecify.annotations.NullMarked;
