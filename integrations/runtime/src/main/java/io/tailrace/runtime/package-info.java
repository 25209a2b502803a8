/**
 * Runs parts of Tailrace inside an application.
 *
 * <p>This package is for applications.
 */
@NullMarked
package io.tailrace.runtime;

import org.jspecify.annotations.NullMarked;
