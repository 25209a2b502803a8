/** Turns Spring's properties {@code tailrace.*} into Tailrace's configuration. Public for the starters only. */
@NullMarked
package io.tailrace.spring.settings;

import org.jspecify.annotations.NullMarked;
