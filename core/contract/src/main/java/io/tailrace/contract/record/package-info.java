/** Value types for a record's metadata: kind, sequence number, origin and failure reason. */
@NullMarked
package io.tailrace.contract.record;

import org.jspecify.annotations.NullMarked;
