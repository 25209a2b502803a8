/** Finds the configuration file, chooses sources, and checks that the configured servers answer. */
@NullMarked
package io.tailrace.cli.options;

import org.jspecify.annotations.NullMarked;
