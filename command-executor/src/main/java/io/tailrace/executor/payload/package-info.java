/**
 * Reads payloads: the Jackson 2 codec, upcasters on maps, and errors without payload values.
 *
 * <p>This package is for applications.
 */
@NullMarked
package io.tailrace.executor.payload;

import org.jspecify.annotations.NullMarked;
