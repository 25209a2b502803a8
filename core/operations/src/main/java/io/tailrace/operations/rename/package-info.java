/**
 * Gives a subscription another name, under which it continues where it was.
 */
@NullMarked
package io.tailrace.operations.rename;

import org.jspecify.annotations.NullMarked;
