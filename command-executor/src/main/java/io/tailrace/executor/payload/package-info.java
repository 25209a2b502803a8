/** Reads payloads: the Jackson 2 codec, upcasters on maps, and errors without payload values. */
@NullMarked
package io.tailrace.executor.payload;

import org.jspecify.annotations.NullMarked;
