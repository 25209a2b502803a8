/**
 * Retry backoff, and the error details recorded for a failed row.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 */
@NullMarked
package io.tailrace.contract.retry;

import org.jspecify.annotations.NullMarked;
