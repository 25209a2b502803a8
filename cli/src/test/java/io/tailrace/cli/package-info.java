/** Tests of the command line and its output. */
@NullMarked
package io.tailrace.cli;

import org.jspecify.annotations.NullMarked;
