/** Validates event and command names, and derives topic, slot and group names from the namespace. */
@NullMarked
package io.tailrace.contract.name;

import org.jspecify.annotations.NullMarked;
