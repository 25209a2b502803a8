/**
 * Event contracts and the schema registry, as the parts see them. The module {@code tailrace-formats} implements both.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/contracts.md for the design.
 */
@NullMarked
package io.tailrace.contract.format;

import org.jspecify.annotations.NullMarked;
