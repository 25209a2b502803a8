/**
 * Lets any library that takes a {@code DataSource} write in the transaction of the row that is being handled.
 *
 * <p>See docs/design/claims.md for the design.
 */
@NullMarked
package io.tailrace.executor.jdbc;

import org.jspecify.annotations.NullMarked;
