/**
 * Runs handlers in the transactions of a JTA manager. Only an application that uses this package needs {@code
 * jakarta.transaction-api}.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/claims.md for the design.
 */
@NullMarked
package io.tailrace.executor.jta;

import org.jspecify.annotations.NullMarked;
