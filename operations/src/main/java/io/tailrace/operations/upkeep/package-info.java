/**
 * Sends overdue rows again and deletes expired rows. For each source, the instance that holds a lock does this.
 *
 * <p>These rare queries have no index. Each statement reads a range of pages and changes at most a thousand rows.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/upkeep.md for the design.
 */
@NullMarked
package io.tailrace.operations.upkeep;

import org.jspecify.annotations.NullMarked;
