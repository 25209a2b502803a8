/** Gives the system tests access to package-private classes of the command line. */
@NullMarked
package io.tailrace.cli;

import org.jspecify.annotations.NullMarked;
