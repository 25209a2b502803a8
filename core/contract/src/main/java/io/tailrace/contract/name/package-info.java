/**
 * Validates event and command names, and derives topic, slot and group names from the namespace.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 */
@NullMarked
package io.tailrace.contract.name;

import org.jspecify.annotations.NullMarked;
