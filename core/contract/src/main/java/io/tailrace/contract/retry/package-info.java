/** Retry backoff, and the error details recorded for a failed row. */
@NullMarked
package io.tailrace.contract.retry;

import org.jspecify.annotations.NullMarked;
