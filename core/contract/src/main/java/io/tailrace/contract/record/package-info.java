/**
 * Value types for a record's metadata: kind, action, payload form, sequence number, origin and failure.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 */
@NullMarked
package io.tailrace.contract.record;

import org.jspecify.annotations.NullMarked;
