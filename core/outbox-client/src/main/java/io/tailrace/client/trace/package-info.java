/** The interface through which the client and the executor record spans with any tracing library. */
@NullMarked
package io.tailrace.client.trace;

import org.jspecify.annotations.NullMarked;
