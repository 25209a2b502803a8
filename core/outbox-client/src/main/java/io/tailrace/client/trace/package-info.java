/**
 * The interface through which the client and the executor record spans with any tracing library.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/applications.md for the design.
 */
@NullMarked
package io.tailrace.client.trace;

import org.jspecify.annotations.NullMarked;
