/** Text formats that several parts read: a row's {@code headers} column, LSNs and the engine's position. No I/O. */
@NullMarked
package io.tailrace.postgres.format;

import org.jspecify.annotations.NullMarked;
