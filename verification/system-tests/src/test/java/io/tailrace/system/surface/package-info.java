/** Extracts the public interfaces from the code and compares them with the released ones and with the reference pages. */
@NullMarked
package io.tailrace.system.surface;

import org.jspecify.annotations.NullMarked;
