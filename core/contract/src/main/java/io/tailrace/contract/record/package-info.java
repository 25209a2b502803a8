/** Value types for a record's metadata: kind, action, payload form, sequence number, origin and failure. */
@NullMarked
package io.tailrace.contract.record;

import org.jspecify.annotations.NullMarked;
