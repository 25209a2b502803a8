/** Compares the code with the reference pages, and with the names that releases have stored. */
@NullMarked
package io.tailrace.system.surface;

import org.jspecify.annotations.NullMarked;
