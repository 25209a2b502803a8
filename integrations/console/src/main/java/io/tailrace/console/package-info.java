/** The web console's entry points: its request handler, and the servers that call it. */
@NullMarked
package io.tailrace.console;

import org.jspecify.annotations.NullMarked;
