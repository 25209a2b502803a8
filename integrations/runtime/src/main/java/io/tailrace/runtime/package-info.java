/** Runs parts of Tailrace inside an application. */
@NullMarked
package io.tailrace.runtime;

import org.jspecify.annotations.NullMarked;
