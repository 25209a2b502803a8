/** The command line, opened to the system tests. */
@NullMarked
package io.tailrace.cli;

import org.jspecify.annotations.NullMarked;
